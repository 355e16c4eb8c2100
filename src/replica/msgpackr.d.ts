/**
 * This build of msgpackr has no types of its own. Unlike the main one it never loads a native decoder, so
 * nodes read every text alike, whatever is installed.
 */
declare module 'msgpackr/index-no-eval' {
  export { Packr, Unpackr } from 'msgpackr';
}
