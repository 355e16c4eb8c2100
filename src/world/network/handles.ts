/**
 * The native handles below Node's sockets. Node.js does not document them, so all that is used is
 * checked here first. Where something is missing, listeners produce ordinary sockets.
 */
import * as net from 'node:net';
import { descriptorOf, NO_DESCRIPTOR } from './direct-write.ts';
import { canShareBuffer } from './read-buffer.ts';

export interface HandleAddress {
  address?: string;
  port?: number;
}

interface ShutdownRequest {
  oncomplete: () => void;
}

/** A connection. Numeric results are 0 or a negative error number. Unix sockets lack the optional methods. */
export interface Handle {
  readonly fd: number;
  /** Tells a `net.Socket` that takes the handle over whether reading has been started. */
  reading: boolean;
  /** Returns the buffer for further reads, if that changes. The caller must keep it alive. */
  onread: () => Buffer | undefined;
  useUserBuffer(buffer: Buffer): void;
  readStart(): number;
  readStop(): number;
  shutdown(request: ShutdownRequest): number;
  close(closed: () => void): void;
  setNoDelay?(isOn: boolean): number;
  setKeepAlive?(isOn: boolean, seconds: number): number;
  getpeername?(into: HandleAddress): number;
  getsockname?(into: HandleAddress): number;
}

export interface StreamBinding {
  /** During `onread`, this has the number of bytes or an error number at {@link kReadBytesOrError}. */
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly ShutdownWrap: new () => ShutdownRequest;
}

interface ListeningHandle extends Partial<Handle> {
  onconnection?: (status: number, handle: Handle) => void;
}

/** A later major version may keep the names and change their meaning, which no check would notice. */
const NEWEST_TESTED_NODE = 26;
const METHODS = ['useUserBuffer', 'readStart', 'readStop', 'shutdown', 'close'] as const;
const TCP_METHODS = ['setNoDelay', 'setKeepAlive', 'getpeername', 'getsockname'] as const;

/** If possible, makes a listening server pass new connections to `accepted` instead of emitting them. */
export function acceptHandles(
  server: net.Server,
  accepted: (handle: Handle, binding: StreamBinding) => void,
): void {
  // A listening handle has the same class as those that it accepts.
  const listening = (server as { readonly _handle?: ListeningHandle | null })._handle;
  const original = listening?.onconnection;
  if (!listening || typeof original !== 'function' || !('onread' in listening)) return;
  const methods = typeof server.address() === 'string' ? METHODS : [...METHODS, ...TCP_METHODS];
  if (methods.some((name) => typeof listening[name] !== 'function')) return;
  if (descriptorOf(server) === NO_DESCRIPTOR || !canShareBuffer(new net.Socket())) return;
  const binding = streamBinding();
  if (binding === null) return;
  listening.onconnection = (status, handle): void => {
    if (status === 0) accepted(handle, binding);
    else original.call(listening, status, handle);
  };
}

function streamBinding(): StreamBinding | null {
  if (Number.parseInt(process.versions.node, 10) > NEWEST_TESTED_NODE) return null;
  const { binding } = process as { binding?: (name: string) => Partial<StreamBinding> };
  // With --pending-deprecation it is a wrapper, which warns or even ends the process.
  if (binding?.name !== 'binding') return null;
  try {
    const { streamBaseState, kReadBytesOrError, ShutdownWrap } = binding('stream_wrap');
    if (!(streamBaseState instanceof Int32Array) || typeof ShutdownWrap !== 'function') return null;
    if (typeof kReadBytesOrError !== 'number') return null;
    return { streamBaseState, kReadBytesOrError, ShutdownWrap };
  } catch {
    // Node's permission model forbids the call.
    return null;
  }
}

/** Wraps a handle in a socket, which owns it from now on. `readable`: its input has not ended yet. */
export function socketAround(handle: Handle, readable: boolean): net.Socket {
  const options = { handle, readable, writable: true, allowHalfOpen: true };
  return new net.Socket(options);
}
