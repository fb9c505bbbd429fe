import type { ApiServerFlags } from './flags.ts';
import type { ReleasedConfig } from './released-config.ts';

export type ApiServerConfig = ApiServerFlags | ReleasedConfig;
export type { ApiRequest, ApiResponse } from './core/messages.ts';
export { main } from './main.ts';
export { ApiServer, type ApiServerDeps } from './server.ts';
