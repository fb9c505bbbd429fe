export type { ApiRequest, ApiResponse } from './core/messages.ts';
export type { ApiServerFlags as ApiServerConfig } from './flags.ts';
export { main } from './main.ts';
export { ApiServer, type ApiServerDeps } from './server.ts';
