export * from './channels.ts';
export {
  type DialPort,
  forwardedConnection,
  PORT_FORWARD_PROTOCOL,
  PortForwardError,
} from './port-forward.ts';
export * from './remote-command.ts';
export { SpdyConnection } from './spdy/connection.ts';
export { refuseUpgrade } from './upgrade.ts';
export { type ChannelClient, connectChannels } from './websocket-client.ts';
export { acceptPortForward, acceptRemoteCommand } from './accept.ts';
