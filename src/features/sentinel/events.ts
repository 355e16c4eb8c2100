import type { HostPort } from '../../commands/local.ts';

/** What Sentinel would publish: channel and text. */
export type SentinelEvent = readonly [channel: string, text: string];

interface Change {
  readonly name: string;
  readonly from: HostPort;
  readonly to: HostPort;
}

/** Another node leads. Some clients listen only to the first of these, others only to the second. */
export function switched({ name, from, to }: Change): readonly SentinelEvent[] {
  const before = `${from.host} ${from.port}`;
  const after = `${to.host} ${to.port}`;
  return [
    ['+switch-master', `${name} ${before} ${after}`],
    ['+slave', `slave ${from.host}:${from.port} ${before} @ ${name} ${after}`],
  ];
}

/** There is no leader, or there is one again. */
export function masterChanged(
  name: string,
  isUp: boolean,
  { host, port }: HostPort,
): readonly SentinelEvent[] {
  const sign = isUp ? '-' : '+';
  const text = `master ${name} ${host} ${port}`;
  return [
    [`${sign}sdown`, text],
    [`${sign}odown`, text],
  ];
}

/** A follower can be reached again, or not any more. */
export function replicaChanged(
  name: string,
  isUp: boolean,
  { replica, master }: { readonly replica: HostPort; readonly master: HostPort },
): SentinelEvent {
  const { host, port } = replica;
  return [
    isUp ? '-sdown' : '+sdown',
    `slave ${host}:${port} ${host} ${port} @ ${name} ${master.host} ${master.port}`,
  ];
}
