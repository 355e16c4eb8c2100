import type { Keyspace } from '../../keyspace/keyspace.ts';
import { isError } from '../../resp/reply.ts';
import type { DataCommand } from '../command.ts';
import { isPart } from '../cross-group/format.ts';
import { publishes } from '../pubsub/publish.ts';
import { type ExecRequest, isExec } from '../transactions/exec.ts';
import type { Call, EvalRequest } from './eval.ts';
import type { FunctionCall } from './fcall.ts';
import { findBody, findFunction } from './libraries.ts';
import { findScript, hashOf, recentScript } from './programs.ts';
import { declaredFlags, readShebang, type ScriptFlags } from './shebang.ts';

/** A parsed command. */
export interface Invocation {
  readonly command: DataCommand;
  readonly request: unknown;
  /** Absent: the database of the connection. */
  readonly db?: number;
}

/** The code that a command will run, as far as can be told before its entry is applied. */
export interface Program {
  readonly source: string;
  /** Null for a function. */
  readonly hash: string | null;
  readonly flags: ScriptFlags;
  readonly call: Call;
}

/** The commands of a transaction; any other command stands for itself. */
export function partsOf(whole: Invocation): readonly Invocation[] {
  const { name } = whole.command;
  return isExec(name) || isPart(name) ? (whole.request as ExecRequest).steps : [whole];
}

/** Undefined if the command runs no script or function, or an unknown one. */
export function programOf(
  keyspace: Keyspace,
  { command, request }: Invocation,
): Program | undefined {
  if (command.runsOthers !== true) return undefined;
  if (command.name.startsWith('fcall')) return functionOf(keyspace, request as FunctionCall);
  const call = request as EvalRequest;
  const isHash = command.name.startsWith('evalsha');
  const hash = isHash ? call.script.toLowerCase() : hashOf(call.script);
  const source = recentScript(hash) ?? (isHash ? findScript(keyspace, hash) : call.script);
  if (source === undefined) return undefined;
  const flags = readShebang(source);
  return isError(flags) ? undefined : { source, hash, flags, call };
}

function functionOf(keyspace: Keyspace, { name, call }: FunctionCall): Program | undefined {
  const found = findFunction(keyspace, name);
  if (found === undefined || isError(call)) return undefined;
  const source = findBody(keyspace, found.library);
  return { source, hash: null, flags: declaredFlags(found.flags), call };
}

/** Whether it consists of reads and of scripts with the flag `no-writes`. */
export function onlyReads(keyspace: Keyspace, command: DataCommand, request: unknown): boolean {
  return partsOf({ command, request }).every((part) => isRead(keyspace, part));
}

/** The same for a gateway, which has no scripts or functions. One that is called by name may be a read. */
export function mayOnlyRead(keyspace: Keyspace, command: DataCommand, request: unknown): boolean {
  return partsOf({ command, request }).every(
    (part) => /^(evalsha|fcall)$/.test(part.command.name) || isRead(keyspace, part),
  );
}

function isRead(keyspace: Keyspace, part: Invocation): boolean {
  return part.command.kind === 'read'
    ? !publishes(part.command)
    : programOf(keyspace, part)?.flags.isReadOnly === true;
}

/** Whether it is refused as a whole while memory is short. */
export function deniesOom(keyspace: Keyspace, whole: Invocation): boolean {
  const { command, request } = whole;
  if (command.deniesOom?.(request) === true) return true;
  return partsOf(whole).some((part) => {
    const flags = part.command.kind === 'write' ? programOf(keyspace, part)?.flags : undefined;
    return flags?.isDeclared === true && !flags.allowsOom;
  });
}
