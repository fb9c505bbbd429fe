export { ApiServer } from './server.ts';
