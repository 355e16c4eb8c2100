/** A data port for sessions that run no commands. */
export const FAKE_PORT = {
  role: 'client',
  renames: null,
  answersStrangers: false,
  isPublic: () => false,
  subscribersElsewhere: () => null,
  unsubscribe: () => {},
};
