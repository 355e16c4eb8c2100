/**
 * A node behind the proxies loads this first. It then dials its own entrance to each other node, by which the
 * proxies know who calls.
 */
import { Socket } from 'node:net';

const routes = new URL(import.meta.url).searchParams;
const { connect } = Socket.prototype;

Socket.prototype.connect = function (...args) {
  const [options] = args.flat();
  if (routes.has(`${options.port}`)) options.port = Number(routes.get(`${options.port}`));
  return connect.apply(this, args);
};
