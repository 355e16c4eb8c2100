import t from 'tap';
import { SEED } from '../../../support/seed.ts';
import { DEPARTURES } from '../../sim-client.ts';
import { play } from '../play.ts';
import { drawScenario, scenarioText } from '../scenario.ts';
import { QUEUES } from './queues.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const features = [
  ...QUEUES.map(({ name }) => name),
  ...['crash', 'pause', 'stall', 'slow-disk', 'clock-step', 'clock-drift'],
  ...['isolation', 'partition', 'cut', 'reset', 'away-and-back', 'transfer'],
];

for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
  t.test(`seed ${seed}: each job goes to one of the workers that wait`, async (t) => {
    const settings = {
      'raft.follower-proxy': seed % 2 === 1 ? 'yes' : 'no',
      'raft.election-hold': seed % 3 === 2 ? '0' : '3000',
      'tcp-keepalive': '1',
    };
    const drawn = drawScenario(seed, { features, shape: { groups: [3] }, settings });
    // The check is strictest while nothing is wrong, so the faults begin late.
    const steps = drawn.steps.map((step) => ({ ...step, at: step.at + 6000 }));
    const scenario = { ...drawn, steps };
    const { problem, counts } = await play(scenario);
    t.equal(problem, null, 'no check fails', { scenario: scenarioText(scenario) });
    t.ok(counts['jobs taken'] > 50, `${counts['jobs taken']} jobs were taken`);
    if (seed === 1) for (const how of DEPARTURES) t.ok(counts[`workers gone by ${how}`], how);
  });
}
