/** Data files that no writer produced, with valid checksums. Entry N has the text `N`, and term 1. */
import {
  BATCH_HEADER_BYTES,
  type BatchHead,
  encodeBatchHead,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  withIdentity,
} from '../../raftlog/layout.ts';
import { recordChain } from '../../raftlog/record.ts';
import { FaultyFiles } from '../support/faulty-files.ts';
import { encode } from './log-fixture.ts';

/** Entries `first` to `last`, or any other `body`. */
type Batch = Partial<BatchHead> & { first: number; last: number; body?: Buffer };

export function baseAt(index: number) {
  let chain = 0;
  for (let i = 1; i <= index; i++) chain = recordChain(encode(i, 1, [`${i}`], chain), 0);
  return { index, term: Math.min(index, 1), chain };
}

export function craftedFile(fields: Partial<FileHeader>, ...batches: Batch[]): Buffer {
  const hardState = { term: 1, vote: 0 };
  const node = { clusterId: 'cluster-1', nodeId: 7, secret: '' };
  const header = withIdentity({ ...node, base: baseAt(0), hardState, generation: 0, ...fields });
  let bytes = encodeFileHeader(header);
  for (const { last, body, ...given } of batches) {
    const { chain } = baseAt(given.first - 1);
    const texts = Array.from({ length: last - given.first + 1 }, (_, i) => `${given.first + i}`);
    const records = body ?? encode(given.first, 1, texts, chain);
    const place = { offset: bytes.length, watermark: FILE_HEADER_BYTES, chain, truncates: false };
    const batch = { ...place, hardState, count: texts.length, bodyBytes: records.length, ...given };
    const head = Buffer.alloc(BATCH_HEADER_BYTES);
    encodeBatchHead(head, 0, batch, header.identity);
    bytes = Buffer.concat([bytes, head, records]);
  }
  return bytes;
}

export function diskWith(contents: Record<string, Buffer | null>): FaultyFiles {
  const files = new FaultyFiles();
  for (const [path, bytes] of Object.entries(contents)) if (bytes !== null) files.put(path, bytes);
  return files;
}

export function flipped(bytes: Buffer, at: number): Buffer {
  return Buffer.from(bytes.map((byte, i) => (i === at ? byte ^ 1 : byte)));
}
