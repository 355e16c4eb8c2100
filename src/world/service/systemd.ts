import { execFile } from 'node:child_process';

const TIMEOUT = 10_000;

/** Whether `supervised` asks for notifications, and systemd listens for them. */
export function isUnderSystemd(supervised: string): boolean {
  const { NOTIFY_SOCKET = '' } = process.env;
  return (supervised === 'systemd' || supervised === 'auto') && NOTIFY_SOCKET !== '';
}

/** Sends `NAME=value` states through `systemd-notify`, because Node.js has no Unix datagram sockets. */
export function notifySystemd(states: readonly string[], warn: (text: string) => void): void {
  execFile('systemd-notify', states, { timeout: TIMEOUT }, (error) => {
    if (error === null) return;
    warn(
      `Cannot notify systemd: ${error.message.trim()}. supervised needs the 'systemd-notify' program; without it, use Type=simple`,
    );
  });
}
