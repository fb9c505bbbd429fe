export type { ApiRequest, ApiResponse } from './request/messages.ts';
export { main } from './main.ts';
export { ApiServer, type ApiServerDeps } from './server.ts';
