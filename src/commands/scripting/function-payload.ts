import type { Budget } from '../../budget/budget.ts';
import { crc64 } from '../../keyspace/rdb/crc64.ts';
import { Allowance, Malformed } from '../../keyspace/rdb/malformed.ts';
import { RDB_VERSION_7_0 } from '../../keyspace/rdb/rdb-type.ts';
import { Reader } from '../../keyspace/rdb/reader.ts';
import { TooLarge, Writer } from '../../keyspace/rdb/writer.ts';
import { ErrorReply } from '../../resp/reply.ts';

/** Before the code of each library. */
const RDB_FUNCTION = 245;
/** Two bytes of version and eight of checksum. */
const FOOTER_BYTES = 10;
const STEPS_OF_A_BYTE = 4;

const TOO_LARGE = new ErrorReply(
  'ERR the libraries are too large for FUNCTION DUMP: they would not fit in a command (512 MB)',
);
const NO_FUNCTION = new ErrorReply('ERR given type is not a function');
const BAD_PAYLOAD = new ErrorReply('ERR Failed loading library payload');

/** The code of libraries as Redis 7 dumps and restores it. */
export function writeFunctions(codes: readonly string[]): Buffer | ErrorReply {
  const writer = new Writer();
  try {
    for (const code of codes) {
      writer.byte(RDB_FUNCTION);
      writer.text(code);
    }
    writer.uint16(RDB_VERSION_7_0);
    const { low, high } = crc64(writer.written(), 0, writer.written().length);
    writer.uint32(low);
    writer.uint32(high);
    return writer.written();
  } catch (error) {
    if (error instanceof TooLarge) return TOO_LARGE;
    throw error;
  }
}

export interface ReadFunctions {
  readonly codes: readonly string[];
  /** What is wrong with the rest of the payload. */
  readonly problem: ErrorReply | null;
}

/** The code of the libraries in a payload with a good footer. */
export function readFunctions(payload: Buffer, budget: Budget): ReadFunctions {
  budget.spendSteps(payload.length * STEPS_OF_A_BYTE);
  budget.spendBytes(payload.length);
  const allowance = new Allowance((bytes) => {
    budget.spendSteps(bytes);
    budget.spendBytes(bytes);
  });
  const reader = new Reader(payload, 0, payload.length - FOOTER_BYTES, allowance);
  const codes: string[] = [];
  try {
    while (reader.remaining > 0) {
      if (reader.byte() !== RDB_FUNCTION) return { codes, problem: NO_FUNCTION };
      codes.push(reader.text());
    }
    return { codes, problem: null };
  } catch (error) {
    if (error instanceof Malformed) return { codes, problem: BAD_PAYLOAD };
    throw error;
  }
}
