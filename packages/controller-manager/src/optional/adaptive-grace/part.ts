import type { MakeGracePolicy } from '../../node-lifecycle/grace-policy.ts';
import { AdaptiveGrace } from './adaptive-grace.ts';

export const adaptiveGrace: MakeGracePolicy = (configuredMs, nowMs, seen) =>
  new AdaptiveGrace(configuredMs, nowMs, seen);
