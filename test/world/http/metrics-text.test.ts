import t from 'tap';
import type { MetricFamily } from '../../../src/world/http/http.ts';
import { MetricsPacker } from '../../../src/world/http/metrics-packer.ts';
import { MetricsText } from '../../../src/world/http/metrics-text.ts';

const scrape = (up: number, errors: Record<string, number>): MetricFamily[] => [
  { name: 'up', help: 'Not 0', type: 'gauge', values: [{ labels: {}, value: up }] },
  {
    name: 'errors_total',
    help: 'Errors.',
    type: 'counter',
    values: Object.entries(errors).map(([err, value]) => ({ labels: { err }, value })),
  },
];

const page = (up: string, ...errors: string[]): string =>
  `# HELP up Not 0\n# TYPE up gauge\nup ${up}\n\n# HELP errors_total Errors.\n` +
  `# TYPE errors_total counter\n${errors.map((row) => `errors_total${row}\n`).join('')}`;

t.test('each scrape has its own values and labels, also when they overlap', async (t) => {
  const [packer, text] = [new MetricsPacker(), new MetricsText()];
  const packed = [
    scrape(1, { ERR: 2 }),
    scrape(0.5, { ERR: 1e21 }),
    scrape(Number.NaN, { OOM: 3 }),
    scrape(Number.NEGATIVE_INFINITY, { OOM: 4, 'a" 0\n#\\': 5 }),
    scrape(1, { OOM: 6 }),
  ].map((families) => packer.pack(families));
  t.same(
    packed.map(({ layout }) => layout !== null),
    [true, false, true, true, true],
  );
  t.same(await Promise.all(packed.map((one) => text.of(one))), [
    page('1', '{err="ERR"} 2'),
    page('0.5', '{err="ERR"} 1e+21'),
    page('NaN', '{err="OOM"} 3'),
    page('-Inf', '{err="OOM"} 4', '{err="a\\" 0\\n#\\\\"} 5'),
    page('1', '{err="OOM"} 6'),
  ]);
});
