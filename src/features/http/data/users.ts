import type { DenialView, UsersView, UserView } from '../../../status/api-data-types.ts';
import { type DataRequest, type Dialogue, NIL, pairsIn } from './dialogue.ts';
import { escaped } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';

/** `search` finds the other users. */
const MAX_USERS = 500;
const MAX_DENIALS = 20;
const NO_PERMISSION = /^(on|off|nopass|(skip-)?sanitize-payload|resetchannels|#.*)$/;

/** From a line of ACL LIST. The hashes of its passwords are only counted. */
function userOf({ text, omitted }: Excerpt, hasRequirepass: boolean): UserView {
  const [, name = '', ...words] = escaped(text).split(' ');
  // ACL LIST says `nopass` of a default user that `requirepass` protects.
  const ofNode = name === 'default' && hasRequirepass ? 1 : null;
  return {
    name,
    isOn: words.includes('on'),
    passwords: words.includes('nopass')
      ? ofNode
      : words.filter((word) => word.startsWith('#')).length,
    rules: words.filter((word) => !NO_PERMISSION.test(word)).join(' ') + (omitted > 0 ? '…' : ''),
  };
}

function denialOf(line: Excerpt): DenialView {
  const fields = new Map(pairsIn(line).map(([name, value]) => [name.text, escaped(value.text)]));
  const field = (name: string): string => fields.get(name) ?? '';
  return {
    id: Number(field('entry-id')),
    time: Number(field('timestamp-last-updated')),
    user: field('username'),
    reason: field('reason'),
    object: field('object'),
    count: Number(field('count')),
    client: /addr=(\S*)/.exec(field('client-info'))?.[1] ?? '',
  };
}

export function* listUsers(request: DataRequest): Dialogue<UsersView> {
  const wanted = request.parameters['search']?.toLowerCase() ?? '';
  const { items } = yield* request.one('acl', 'list');
  const all = items.map((line) => userOf(line, request.server.settings.requirepass !== ''));
  const found = all.filter(({ name, rules }) => `${name} ${rules}`.toLowerCase().includes(wanted));
  const [log = NIL] = yield* request.optional([['acl', 'log', `${MAX_DENIALS}`]]);
  const denials = log.kind === 'nil' ? null : log.items.map(denialOf);
  return { total: found.length, items: found.slice(0, MAX_USERS), denials };
}
