import { CLEANUP_RACES } from './cleanup.ts';
import { JOB_RACES } from './jobs.ts';
import { NODE_RACES } from './nodes.ts';
import { SCHEDULING_RACES } from './scheduling.ts';
import { STORAGE_RACES } from './storage.ts';
import { WORKLOAD_RACES } from './workloads.ts';

/** Seed 3 runs the first race, seed 6 the second, and so on. */
export const RACES = [
  WORKLOAD_RACES,
  JOB_RACES,
  CLEANUP_RACES,
  STORAGE_RACES,
  NODE_RACES,
  SCHEDULING_RACES,
].flatMap((races) => Object.entries(races));
