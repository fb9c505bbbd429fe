/** The controllers, for tests that run them with their own API server. */
export { controllers, selectControllers } from './controllers.ts';
export { type ControllerManagerFlags, flagSpecs } from './flags.ts';
export type { ControllerManagerOptions, Registration } from './registration.ts';
