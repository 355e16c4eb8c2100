import type { Fields, InfoSource } from '../info-sections.ts';

const OFFSETS: readonly string[] = ['master_repl_offset', 'slave_repl_offset'];

/**
 * INFO replication with this node's replicas. While there is a feed, the id and all offsets are the
 * feed's, so that they can be compared with those of replicas.
 */
export function withFeed({ saving, settings }: InfoSource, fields: Fields): Fields {
  const { replicas } = saving.files;
  const { feed } = replicas;
  const listed = replicas.list();
  const followers = fields.filter(([name]) => /^slave\d/.test(name)).length;
  const lines = listed.map(({ host, port, state, offset, lag }, i): Fields[number] => [
    `slave${followers + i}`,
    `ip=${host},port=${port},state=${state},offset=${offset},lag=${lag}`,
  ]);
  const inFeed = (_: string, index: string): string =>
    `,offset=${replicas.offsetOf(Number(index))}`;
  const changed = fields.flatMap(([name, value]): Fields => {
    if (name === 'connected_slaves') return [[name, Number(value) + listed.length]];
    if (name === 'master_replid') return [...lines, [name, feed?.state.id ?? value]];
    if (OFFSETS.includes(name)) return [[name, feed?.state.offset ?? value]];
    if (/^slave\d/.test(name)) return [[name, String(value).replace(/,offset=(\d+)/, inFeed)]];
    return [[name, value]];
  });
  const { start = 0, end = 0 } = feed?.backlog ?? {};
  return [
    ...changed,
    ['repl_backlog_active', Number(feed !== null)],
    ['repl_backlog_size', settings.replBacklogSize],
    ['repl_backlog_first_byte_offset', feed === null ? 0 : start + 1],
    ['repl_backlog_histlen', end - start],
    ...(feed === null ? [] : [['master_repl_crc', feed.state.crc] as const]),
  ];
}

/** For INFO stats. */
export function syncCounts({ saving }: InfoSource): Fields {
  const { full, partialOk, partialErr } = saving.files.replicas.syncs;
  return [
    ['sync_full', full],
    ['sync_partial_ok', partialOk],
    ['sync_partial_err', partialErr],
  ];
}

/** For INFO memory. */
export function backlogMemory({ saving }: InfoSource): Fields {
  return [['mem_replication_backlog', saving.files.replicas.feed?.backlog.memory ?? 0]];
}
