import type { Collection, DigestSink } from '../../src/keyspace/collection.ts';

/** A minimal value with elements, to test what distinguishes strings from collections. */
export class FakeCollection implements Collection {
  readonly type = 'list';
  readonly items: readonly string[];

  constructor(items: readonly string[]) {
    this.items = items;
  }

  get size(): number {
    return this.items.length;
  }

  memory(): number {
    return this.items.join('').length;
  }

  track(): () => FakeCollection {
    return () => this;
  }

  untrack(): void {}

  encoding(): string {
    return 'listpack';
  }

  copy(): FakeCollection {
    return new FakeCollection([...this.items]);
  }

  feed(sink: DigestSink): void {
    for (const item of this.items) sink.text(item);
  }
}
