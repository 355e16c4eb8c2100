import type { LocalCommand } from '../command.ts';
import { raftCommand } from './facts.ts';

/** A gateway begins its refusal of a node's command with these words. balsa-admin looks for them. */
export const IS_GATEWAY_TEXT = 'ERR this is a gateway';

export const raftGateway: LocalCommand = raftCommand({
  name: 'raft.gateway',
  level: 5,
  since: '0.5.0',
  flags: ['admin', 'noscript', 'loading', 'stale', 'module', 'skip_monitor', 'skip_slowlog'],
  summary: 'Connects a gateway to the cluster. Only gateways send it.',
  syntax:
    '<HELLO | LINK cluster origin incarnation in-doubt | AUTH username password address | ' +
    'COPIES index leader others counts-replicas timeout | SIZES>',
  run: ({ node, session }, args) => node.gateways.request(session, args),
});
