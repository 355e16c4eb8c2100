import { testCrashes } from '../crash-points-suite.ts';

testCrashes([
  {
    title: 'the ballast is made, and given up for a snapshot',
    nodes: 1,
    options: [],
    run: (trial) => {
      const { subject } = trial;
      const { volume } = subject.machine.disk;
      const ballast = (): number =>
        subject.server?.node.member?.snapshots.reserve.ballast.bytes ?? 0;
      trial.step(['SET', 'a', '1']);
      trial.ask(subject, ['SET', 'brief', '1']);
      volume.capacity = 6_000_000;
      trial.until('there is ballast', () => subject.machine.running && ballast() > 500_000);
      volume.fill();
      trial.until('it is given up', () => ballast() < 500_000);
      trial.ask(subject, ['DEL', 'brief']);
      volume.capacity = null;
      trial.until(
        'there is space',
        () => subject.server?.node.member?.space.growthRefusal === null,
      );
    },
  },
]);
