import assert from 'node:assert/strict';
import { NodeHeartbeats } from '../node-lifecycle/heartbeats.ts';
import { AdaptiveGrace } from '../optional/adaptive-grace/adaptive-grace.ts';
import { adaptiveGrace } from '../optional/adaptive-grace/part.ts';

export const GRACE_MS = 4_000;
export const STARTUP_GRACE_MS = 20_000;

/** Starts a controller that has seen one heartbeat of each node. */
export function start(...nodes: string[]) {
  let nowMs = 1_000_000;
  const { heartbeats, policy } = adaptiveHeartbeats(GRACE_MS, STARTUP_GRACE_MS, nowMs);
  for (const node of nodes)
    for (const isHeartbeat of [false, true]) heartbeats.record(node, nowMs, isHeartbeat);

  /** Lets time pass while the API server is reachable. Then the given nodes send a heartbeat. */
  const pass = (ms: number, ...beating: string[]) => {
    for (const endMs = nowMs + ms; nowMs < endMs; heartbeats.recordContact(nowMs))
      nowMs = Math.min(nowMs + 500, endMs);
    for (const node of beating) heartbeats.record(node, nowMs, true);
  };
  return {
    heartbeats,
    policy,
    pass,
    now: () => nowMs,
    /** The given nodes send a heartbeat every second. */
    live: (seconds: number, ...beating: string[]) => {
      for (let second = 0; second < seconds; second++) pass(1_000, ...beating);
    },
    request: (tookMs: number) => {
      pass(tookMs);
      policy.onRequest(tookMs, nowMs);
    },
    graceOf: (node: string) => policy.estimateMs(node, nowMs),
  };
}

export function adaptiveHeartbeats(graceMs: number, startupGraceMs: number, nowMs: number) {
  const heartbeats = new NodeHeartbeats({ graceMs, startupGraceMs, nowMs, makePolicy: adaptiveGrace });
  const { policy } = heartbeats;
  assert.ok(policy instanceof AdaptiveGrace);
  return { heartbeats, policy };
}
