import t from 'tap';
import { asTerm } from '../../src/base/ids.ts';
import { DEFAULT_LIMITS } from '../../src/keyspace/limits.ts';
import { DEFAULT_STREAM_LIMITS } from '../../src/keyspace/stream/limits.ts';
import { StreamSettingsWatch } from '../../src/replica/appender.ts';

const TERM = asTerm(3);

t.test('settings are news if they differ from what is in force', async (t) => {
  const settings = { ...DEFAULT_LIMITS, streamNodeMaxEntries: 100, streamNodeMaxBytes: 4096 };
  const watch = new StreamSettingsWatch(settings);
  t.equal(watch.news(TERM, DEFAULT_STREAM_LIMITS), null);
  settings.streamNodeMaxEntries = 10;
  t.same(watch.news(TERM, DEFAULT_STREAM_LIMITS)?.strings(), ['raft.stream-node', '10', '4096']);
  t.equal(watch.news(TERM, DEFAULT_STREAM_LIMITS), null);
  t.equal(watch.news(asTerm(4), { entries: 10, bytes: 4096 }), null);
  t.same(watch.news(asTerm(5), DEFAULT_STREAM_LIMITS)?.count, 3, 'another has led meanwhile');
});

t.test('settings that are changed back before they are applied are news again', async (t) => {
  const settings = { ...DEFAULT_LIMITS, streamNodeMaxEntries: 5, streamNodeMaxBytes: 4096 };
  const watch = new StreamSettingsWatch(settings);
  t.not(watch.news(TERM, DEFAULT_STREAM_LIMITS), null);
  settings.streamNodeMaxEntries = 100;
  t.not(watch.news(TERM, DEFAULT_STREAM_LIMITS), null);
});

t.test('the greatest settings are told as numbers that are exact', async (t) => {
  const settings = {
    ...DEFAULT_LIMITS,
    streamNodeMaxEntries: 2 ** 63,
    streamNodeMaxBytes: 2 ** 63,
  };
  const words = new StreamSettingsWatch(settings).news(TERM, DEFAULT_STREAM_LIMITS)?.strings();
  const greatest = String(Number.MAX_SAFE_INTEGER);
  t.same(words, ['raft.stream-node', greatest, greatest]);
});
