export { Violation } from './checks/violation.ts';
export { type SimulationOptions, type SimulationResult, simulate } from './simulation.ts';
