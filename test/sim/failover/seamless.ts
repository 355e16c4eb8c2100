import { Simulation } from '../machine/sim-world.ts';
import { pass, plain } from '../scene.ts';
import { CheckedCluster } from './checked-cluster.ts';
import { outage } from './outages.ts';

const OUTAGES = 5;
const COUNTERS = ['n1', 'n2', 'n3'];
const INCREMENT = "return redis.call('INCR', KEYS[1])";

/** Clients without retries on one node that lives. Each knows the reply that it must get. */
class Clients {
  problems = [];
  replies = 0;
  running = 0;
  isStopped = false;
  counts = new Map();
  pushed = 0;
  popped = [];
  added = 0;
  streamed = [];
  published = 0;
  heard = [];
  /** By counter: the values that it had before and after each snapshot that the node has loaded. */
  skips = new Map();

  constructor(cluster, home) {
    this.cluster = cluster;
    this.home = home;
    this.random = cluster.simulation.random;
    this.watchSnapshots();
  }

  watchSnapshots() {
    const { server } = this.home;
    const count = (key) => Number(server.node.replica.keyspace.database(0).peek(key) ?? 0);
    const { outcomes } = server.node.replica;
    const restore = outcomes.restore.bind(outcomes);
    let before = null;
    outcomes.restore = (...args) => {
      before ??= COUNTERS.map(count);
      restore(...args);
    };
    server.events.loaded.add(() => {
      if (before === null) return;
      for (const [i, key] of COUNTERS.entries())
        this.skips.set(key, [...(this.skips.get(key) ?? []), [before[i], count(key)]]);
      before = null;
    });
  }

  /** Whether a snapshot took the node past the write that follows a read of this value in its pipeline. */
  isSkipped([name, key], value) {
    const isPassed = ([before, after]) => before <= Number(value) && Number(value) < after;
    return name === 'GET' && this.skips.get(key)?.some(isPassed) === true;
  }

  connect(greeting = [], push = undefined) {
    return this.cluster.client([this.home.address], 0, false, greeting, push);
  }

  get snapshots() {
    return this.home.server.node.replica.snapshots.received;
  }

  /** `expected`: a value, or a function that takes any reply but an error. */
  send(client, words, expected, done = () => {}) {
    client.send(words, (outcome) => {
      this.replies++;
      const reply = outcome.kind === 'reply' ? plain(outcome.reply) : outcome.reason;
      const isValue = outcome.kind === 'reply' && outcome.reply?.kind !== 'error';
      const isSkipped = reply === 'TIMEOUT' && this.isSkipped(words, expected);
      if (typeof expected === 'function' && isValue) expected(reply);
      else if (JSON.stringify(reply) !== JSON.stringify(expected) && !isSkipped) {
        const at = this.cluster.simulation.now;
        // This ends the run: after one wrong count, all later ones would be wrong too.
        throw new Error(`${words.join(' ')}: ${reply} instead of ${expected}, at ${at} ms`);
      }
      done();
    });
  }

  /** Repeats `round` until stopped, after a pause of up to `pause` ms. */
  loop(pause, round) {
    this.running++;
    const next = () => {
      if (this.isStopped) this.running--;
      else round(() => this.cluster.simulation.after(this.random.below(pause), next));
    };
    next();
  }

  counter(key, protocol) {
    const client = this.connect([['HELLO', protocol]]);
    let count = 0;
    const steps = [
      () => this.send(client, ['INCR', key], ++count),
      () => this.send(client, ['GET', key], count === 0 ? null : String(count)),
      () => this.send(client, ['EVAL', INCREMENT, '1', key], ++count),
      () => this.send(client, ['INCRBY', key, 'x'], 'ERR'),
      () => {
        this.send(client, ['MULTI'], 'OK');
        this.send(client, ['INCR', key], 'QUEUED');
        this.send(client, ['GET', key], 'QUEUED');
        this.send(client, ['EXEC'], [++count, String(count)]);
      },
    ];
    this.loop(60, (done) => {
      for (let i = this.random.below(5); i > 0; i--) steps[this.random.below(steps.length)]();
      this.send(client, ['INCR', key], ++count, done);
      this.counts.set(key, count);
    });
  }

  queue() {
    const producer = this.connect();
    this.loop(150, (done) =>
      this.send(producer, ['RPUSH', 'jobs', `${++this.pushed}`], () => {}, done),
    );
    for (const seconds of ['0', '0', '0.4']) {
      const worker = this.connect();
      const take = (reply) => {
        if (reply !== null) this.popped.push(Number(reply[1]));
        else if (seconds === '0') this.problems.push('a wait without a timeout timed out');
        this.send(worker, ['BLPOP', 'jobs', seconds], take);
      };
      this.send(worker, ['BLPOP', 'jobs', seconds], take);
    }
  }

  stream() {
    const [writer, reader] = [this.connect(), this.connect()];
    this.loop(300, (done) =>
      this.send(writer, ['XADD', 'log', `${++this.added}-0`, 'f', 'v'], () => {}, done),
    );
    const read = (after) =>
      this.send(reader, ['XREAD', 'BLOCK', '0', 'STREAMS', 'log', after], ([[, entries]]) => {
        for (const [id] of entries) this.streamed.push(Number.parseInt(id, 10));
        read(entries.at(-1)[0]);
      });
    read('0');
  }

  messages() {
    const publisher = this.connect();
    this.connect([['HELLO', '3']], ({ items }) => {
      if (items[0] === 'message') this.heard.push(Number(items[2]));
    }).send(['SUBSCRIBE', 'news'], () => {});
    this.loop(100, (done) =>
      this.send(publisher, ['PUBLISH', 'news', `${++this.published}`], () => {}, done),
    );
  }

  check() {
    const client = this.connect();
    for (const [key, count] of this.counts) this.send(client, ['GET', key], String(count));
    pass(this.cluster, 1000);
    const upTo = (last) => Array.from({ length: last }, (_, i) => i + 1).join();
    if (this.popped.toSorted((a, b) => a - b).join() !== upTo(this.pushed)) {
      this.problems.push(`${this.pushed} jobs were pushed, and these popped: ${this.popped}`);
    }
    if (this.streamed.join() !== upTo(this.added)) this.problems.push(`streamed: ${this.streamed}`);
    if (this.heard.some((number, i) => number <= (this.heard[i - 1] ?? 0))) {
      this.problems.push(`a message came twice or out of order: ${this.heard}`);
    }
  }
}

/** The keys of the clients. */
export const KEYS = [...COUNTERS, 'jobs', 'log'];

/** A snapshot every few entries, sent in small chunks, some of them slow. */
function checkpointOptions(random) {
  const size = random.below(3);
  return [
    ...['--raft.log-max-file-size', size === 0 ? '300' : size === 1 ? '1500' : '6000'],
    ...['--raft.snapshot-delay', random.chance(0.3) ? '1' : '0'],
    ...['--raft.snapshot-req-max-size', random.chance(0.5) ? '100' : '65536'],
    ...['--raft.snapshot-req-max-count', String(1 + random.below(4))],
  ];
}

function oneGroup(simulation, options) {
  return new CheckedCluster(simulation, simulation.random.chance(0.7) ? 3 : 5, options);
}

/** One run: a majority is back within the hold time, so the clients must see nothing but slow replies. */
export function seamless(seed, makeCluster = oneGroup, outages = undefined) {
  const simulation = new Simulation({ seed });
  const { random } = simulation;
  const cluster = makeCluster(simulation, [
    ...['--raft.follower-proxy', 'yes'],
    ...['--raft.follower-reads', random.chance(0.4) ? 'yes' : 'no'],
    ...(random.chance(0.4) ? checkpointOptions(random) : []),
  ]);
  // The clients judge these.
  cluster.expects = (_, [name]) => name === 'INCRBY' || name === 'GET';
  cluster.form();
  const home = cluster.node(random.below(cluster.nodes.length));
  const clients = new Clients(cluster, home);
  for (const key of COUNTERS) clients.counter(key, key === 'n1' ? '3' : '2');
  clients.queue();
  clients.stream();
  clients.messages();
  try {
    for (let i = 0; i < OUTAGES; i++) {
      const { replies } = clients;
      cluster.until('the clients go on', () => clients.replies > replies + 100);
      pass(cluster, random.below(500));
      outage(cluster, home, outages);
    }
    clients.isStopped = true;
    cluster.until('all is answered', () => clients.running === 0);
    pass(cluster, 5000);
    clients.check();
    if (new Set(cluster.converge()).size !== 1) clients.problems.push('nodes differ');
  } catch (error) {
    clients.problems.push(error.stack);
  }
  const { proxy } = home.server;
  const resent = proxy.stats.resent;
  const recovered = proxy.stats.recovered;
  const { replies, snapshots, heard } = clients;
  const problems = [...clients.problems, ...cluster.problems];
  return { problems, replies, resent, recovered, snapshots, heard: heard.length };
}
