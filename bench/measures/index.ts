import type { Measure } from '../core/measure.ts';
import { api } from './api.ts';
import { beside } from './beside.ts';
import { compose, demo } from './compose.ts';
import { crashtest } from './crashtest.ts';
import { detect, detectCompose } from './detect.ts';
import { dashboard } from './dashboard.ts';
import { growth } from './growth.ts';
import { heal } from './heal.ts';
import { hour, idle } from './idle.ts';
import { leader } from './leader.ts';
import { lesson } from './lesson.ts';
import { light } from './light.ts';
import { podCpu } from './pod-cpu.ts';
import { podStart } from './pod-start.ts';
import { pull } from './pull.ts';
import { ready } from './ready.ts';
import { record } from './record.ts';
import { reset } from './reset.ts';
import { restart } from './restart.ts';
import { services } from './services.ts';
import { shapes } from './shapes.ts';
import { apps, thousand } from './thousand.ts';
import { trace } from './trace.ts';
import { whole } from './whole.ts';
import { why } from './why.ts';

/** All benchmarks, in the order in which they run. */
export const measures: readonly Measure[] = [
  ready,
  idle,
  hour,
  light,
  growth,
  podStart,
  podCpu,
  leader,
  heal,
  detect,
  detectCompose,
  demo,
  compose,
  pull,
  lesson,
  reset,
  restart,
  crashtest,
  services,
  record,
  dashboard,
  api,
  trace,
  why,
  beside,
  whole,
  shapes,
  thousand,
  apps,
];
