import assert from 'node:assert/strict';
import {
  Annotation,
  Command,
  emptyCheckpoint,
  interrupt,
  START,
  StateGraph,
} from '@langchain/langgraph';
import { RedisSaver } from '@langchain/langgraph-checkpoint-redis';
import { ShallowRedisSaver } from '@langchain/langgraph-checkpoint-redis/shallow';
import { RedisStore } from '@langchain/langgraph-checkpoint-redis/store';
import type { Program } from './program.ts';

/** An agent that drafts, waits for a person's approval, and sends. */
function agent(checkpointer: RedisSaver) {
  const steps = Annotation<string[]>({ reducer: (a, b) => [...a, ...b], default: () => [] });
  return new StateGraph(Annotation.Root({ steps }))
    .addNode('draft', () => ({ steps: ['drafted "é"'] }))
    .addNode('send', () => ({ steps: [interrupt('send it?')] }))
    .addEdge(START, 'draft')
    .addEdge('draft', 'send')
    .compile({ checkpointer });
}

/** Each round begins a thread, and resumes that of the round before. */
export const saver: Program = async (t, url) => {
  const saver = await RedisSaver.fromUrl(url, { defaultTTL: 60 });
  t.teardown(() => saver.end());
  const graph = agent(saver);
  const thread = (n: number) => ({
    configurable: { thread_id: `thread-${n}` },
    durability: 'sync' as const,
  });
  const history = async (n: number): Promise<unknown[]> => {
    const steps = [];
    for await (const { metadata } of saver.list(thread(n), { filter: { source: 'loop' } }))
      steps.push(metadata?.step);
    return steps.sort();
  };
  return async (n) => {
    await graph.invoke({ steps: [`asked ${n}`] }, thread(n));
    if (n === 1) return;
    const { steps } = await graph.invoke(new Command({ resume: 'sent' }), thread(n - 1));
    assert.deepEqual(steps, [`asked ${n - 1}`, 'drafted "é"', 'sent']);
    assert.deepEqual(await history(n - 1), [0, 1, 2]);
    await saver.deleteThread(thread(n - 1).configurable.thread_id);
    assert.deepEqual(await history(n - 1), []);
  };
};

/**
 * Its calls are made one by one. A graph overlaps `put` and `putWrites`, which both rewrite one key, and
 * so loses checkpoints on any server.
 */
export const shallowSaver: Program = async (t, url) => {
  const saver = await ShallowRedisSaver.fromUrl(url, { defaultTTL: 60 });
  t.teardown(() => saver.end());
  const thread = { configurable: { thread_id: 'shallow' } };
  return async (n) => {
    assert.equal((await saver.get(thread))?.channel_values.n ?? 0, n - 1);
    const checkpoint = { ...emptyCheckpoint(), channel_values: { n } };
    const saved = await saver.put(
      thread,
      checkpoint,
      { source: 'update', step: n, parents: {} },
      {},
    );
    await saver.putWrites(saved, [['n', n + 1]], 'task');
    assert.deepEqual((await saver.getTuple(thread))?.pendingWrites, [['task', 'n', n + 1]]);
    const found = [];
    for await (const tuple of saver.list(null, { filter: { source: 'update', step: n } }))
      found.push(tuple.checkpoint.id);
    assert.deepEqual(found, [checkpoint.id]);
  };
};

/** Texts are numbers, and close numbers are similar. */
const vectorOf = (text: string): number[] => [Number(text), 1];

export const store: Program = async (t, url) => {
  const embed = {
    embedDocuments: async (texts: string[]) => texts.map(vectorOf),
    embedQuery: async (text: string) => vectorOf(text),
  };
  const memories = await RedisStore.fromConnString(url, {
    index: { dims: 2, embed, distanceType: 'l2', fields: ['text'] },
  });
  t.teardown(() => memories.close());
  const space = ['memories', 'ann'];
  return async (n) => {
    await memories.put(space, `note-${n}`, { text: '-1' });
    await memories.put(space, `note-${n}`, { text: `${n}` });
    const earlier = Math.ceil(n / 2);
    assert.deepEqual((await memories.get(space, `note-${earlier}`))?.value, { text: `${earlier}` });
    const [nearest] = await memories.search(space, { query: `${earlier + 0.2}`, limit: 1 });
    assert.equal(nearest?.key, `note-${earlier}`);
    assert.equal((await memories.search(space, { limit: n + 1 })).length, n);
    assert.deepEqual(await memories.listNamespaces(), [space]);
  };
};
