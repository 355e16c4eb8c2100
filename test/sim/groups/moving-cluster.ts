import { slotOfKey } from '../../../src/slots/key-slot.ts';
import { CheckedCluster } from '../failover/checked-cluster.ts';
import { Invariants } from './invariants.ts';
import { ShardedCluster } from './sharded-cluster.ts';

/** Groups of two get a witness. */
const SHAPES = [
  [2, 2, 2],
  [2, 2, 2],
  [3, 3],
  [3, 2, 1],
  [2, 2],
];

/** Several groups as one cluster of a random run, in which the slots of `keys` move all the time. */
export class MovingCluster extends CheckedCluster {
  readonly sharded: ShardedCluster;
  readonly invariants = new Invariants();
  isMoving = true;
  readonly #slots: number[];
  readonly #sizes: number[];

  constructor(simulation, options, keys, sizes = SHAPES[simulation.random.below(SHAPES.length)]) {
    super(simulation, 0, [], 100);
    this.#slots = [...new Set<number>(keys.map(slotOfKey))];
    this.#sizes = sizes;
    this.sharded = new ShardedCluster(simulation, options);
    for (const size of sizes) this.sharded.start(size);
    this.nodes = this.sharded.nodes;
    for (const node of this.nodes) {
      node.onDivergence = (report) => this.problems.push(report);
      this.invariants.watch(node);
    }
  }

  override form(): void {
    this.sharded.form(this.#sizes);
    this.#move();
    this.#move();
  }

  /** That of a random group. */
  override leader() {
    const { groups } = this.sharded;
    return groups[this.simulation.random.below(groups.length)].leader();
  }

  /** An operator who asks a random leader for a random move, waits for the answer, and begins again. */
  #move(): void {
    if (!this.isMoving) return;
    const { simulation } = this;
    const { random } = simulation;
    const again = () => simulation.after(random.below(300), () => this.#move());
    const source = this.leader();
    const view = source === undefined ? null : this.sharded.view(source);
    const slots = this.#slots.filter((slot) => view?.serves(slot) && random.chance(0.6));
    const targets =
      view?.state.groups.filter(
        ({ id, status }) => status === 'active' && id !== view.state.self,
      ) ?? [];
    if (slots.length === 0 || targets.length === 0) {
      again();
      return;
    }
    const client = this.sharded.client(source, 4000);
    client.send(
      ['RAFT.SLOTS', 'MOVE', targets[random.below(targets.length)].id, ...slots.map(String)],
      () => {
        client.close();
        again();
      },
    );
  }

  /** Stops the moves. The digests differ only if those of one group do. */
  override converge(): string[] {
    this.isMoving = false;
    this.sharded.pass(4500);
    this.sharded.settle();
    this.problems.push(...this.invariants.problems);
    return this.sharded.groups.flatMap((group) => {
      const digests = group.converge();
      return new Set(digests).size === 1 ? ['equal'] : digests;
    });
  }
}
