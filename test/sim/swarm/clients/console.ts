/** A user of the console, who edits, reads and lists keys through any node's HTTP port. */
import { ErrorReply } from '../../../../src/resp/reply.ts';
import { basic, Web } from '../../http/support.ts';
import { judge } from '../checks/errors.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsLastingKeys } from '../settings.ts';
import { repeat } from './pace.ts';

/** No other client uses it. */
const DATABASE = 14;
/** Milliseconds. As long as the port lets a request run. */
const TIMEOUT = 12_000;
/** The port's own thread says this for a node that has not answered in that time. */
const NO_ANSWER = /^The node is busy: no answer/;
const MAX_KEYS = 8;
/** Answers about the data, which the caller judges. */
const ABOUT_DATA = /^(Nothing was changed|The key does not exist)/;

/** The response's JSON; null after an error that some fault explains. */
async function post(run: Run, node: Node, route: string, parameters: object) {
  const [start, wasMember] = [run.now, node.isVoter];
  const { requirepass } = node.settings;
  const web = new Web(null, node, requirepass ? basic('default', requirepass) : {});
  const body = JSON.stringify({ db: DATABASE, ...parameters });
  const response = await run.tasks.wait((done) => {
    web.begin(`/api/v1/${route}`, { method: 'POST', body }, done);
    run.simulation.after(TIMEOUT, () => done(null));
  });
  const value = response && JSON.parse(response.body.text);
  if (response?.status === 200 || ABOUT_DATA.test(value?.error)) return value;
  const error = value?.error ?? 'no response';
  const sent = { words: [route, body], node, start, end: run.now, isStandalone: true };
  const isAnswered = response !== null && !NO_ANSWER.test(error);
  const outcome = { error, reply: new ErrorReply(error), isAnswered };
  judge(run, { ...sent, ...outcome }, { wasMember, wasRedirected: false, usedAt: start });
  return null;
}

/** Every node shows each edit that was confirmed. */
export const keyBrowser: Feature = {
  name: 'key-browser',
  chance: 0.2,
  fits: (draft) =>
    'http-port' in draft.settings && keepsLastingKeys(draft) && isAboveFirstLevel(draft),
  async run(run, random) {
    /** A key leaves when the outcome of an edit is unknown. */
    const sure = new Map<string, { type: string; name: string; value: string }>();
    const expect = (key: string, isRight: boolean, answer: unknown): void => {
      run.count('console answers');
      if (!isRight && run.keys.isCurrent(key))
        run.fail('history', `the console says ${JSON.stringify(answer)} of ${key}`);
    };
    const edit = async (node: Node, route: string, key: string, element, more = {}) => {
      sure.delete(key);
      const answer = await post(run, node, route, { key, ...element, ...more });
      if (answer === null) return;
      expect(key, answer.error === undefined, answer);
      if (element !== null) sure.set(key, element);
    };
    const list = async (node: Node): Promise<void> => {
      const found: string[] = [];
      for (let cursor = '0'; cursor !== null; ) {
        const page = await post(run, node, 'keys/scan', { cursor });
        if (page === null) return;
        found.push(...page.items.map(({ key }) => key));
        cursor = page.cursor;
      }
      for (const key of sure.keys()) expect(key, found.includes(key), found);
    };
    let count = 0;
    await repeat(run, random, 80, async () => {
      const nodes = run.fleet.nodes.filter(({ isVoter }) => isVoter);
      if (nodes.length === 0) return;
      const [node, value, choice] = [pick(random, nodes), `${count++}`, random.below(10)];
      const [key, known] = [...sure][random.below(MAX_KEYS)] ?? [];
      if (key === undefined) {
        const element = {
          type: pick(random, ['string', 'hash', 'list', 'zset']),
          name: '0',
          value,
        };
        await edit(node, 'keys/create', run.keys.prefix(pick(random, TAGS)) + value, element);
      } else if (choice < 4)
        await edit(node, 'keys/update', key, { ...known, value }, { old: known.value });
      else if (choice < 5) await edit(node, 'keys/delete', key, null);
      else if (choice < 7) await list(node);
      else {
        const page = await post(run, node, 'keys/read', { key });
        if (page !== null) expect(key, page.items?.[0]?.value === known.value, page);
      }
    });
  },
};
