import t from 'tap';
import { FedDataset, replayed } from './fed-dataset.ts';

t.test('ids are the real ones, and trims are exact', async (t) => {
  const script = `
    XADD s NOMKSTREAM * f v =>
    XADD s * f v => XADD s 1000000-0 f v
    XADD s MAXLEN ~ 1 LIMIT 9 * f v => XADD s 1000000-1 f v
    XADD s MINID 1000000-1 * f v => XADD s 1000000-2 f v; XTRIM s MAXLEN 2
    XTRIM s MAXLEN ~ 0 => XTRIM s MAXLEN 0`;
  t.equal(replayed(script), script);
});

t.test('groups are sent as their state', async (t) => {
  const data = new FedDataset(...[1, 2, 3, 4].map((ms) => `XADD s ${ms} f v`));
  const claim = (who: string, ids: string, count: number): string =>
    `XCLAIM s g ${who} 0 ${ids} TIME 1000000 RETRYCOUNT ${count} FORCE JUSTID`;
  const read = `${claim('c', '1-0 2-0 3-0', 1)}; XGROUP SETID s g 3-0 ENTRIESREAD 3`;
  const script = `
    XGROUP CREATE s g 0 => XGROUP CREATE s g 0-0 ENTRIESREAD -1 MKSTREAM
    XREADGROUP GROUP g c COUNT 3 STREAMS s > => XGROUP CREATECONSUMER s g c; ${read}
    XREADGROUP GROUP g c COUNT 1 STREAMS s 0 => ${claim('c', '1-0', 2)}
    XACK s g 1 3 => XACK s g 1 3
    XTRIM s ACKED MAXLEN 0 => XTRIM s MAXLEN 3; XDEL s 3-0
    XAUTOCLAIM s g d 0 0 => XGROUP CREATECONSUMER s g d; ${claim('d', '2-0', 2)}
    XACKDEL s g IDS 2 2 4 => XACK s g 2-0; XDEL s 2-0`;
  t.equal(replayed(script, data), script);
});
