export { RespClient, replyText } from '../../examples/support/resp-client.ts';
