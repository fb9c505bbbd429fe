/**
 * Lists the score plugins with their default weights. Each gives a score from 0 to 100 to every node that has
 * passed the filters. The scores are multiplied by the weights, and the node with the highest sum wins.
 *
 * In Kubernetes: `getDefaultPlugins` in pkg/scheduler/apis/config/v1/default_plugins.go.
 */
import type { ScorePlugin } from '../core/framework.ts';
import { balancedAllocation } from './balanced-allocation.ts';
import { imageLocality } from './image-locality.ts';
import { interPodAffinityScore } from './inter-pod-affinity.ts';
import { nodeAffinityScore } from './node-affinity.ts';
import { leastAllocated } from './node-resources-fit.ts';
import { podTopologySpreadScore } from './pod-topology-spread.ts';
import { taintTolerationScore } from './taint-toleration.ts';
import { volumeBindingScore } from './volume-binding.ts';

export const scores: readonly { readonly plugin: ScorePlugin; readonly weight: number }[] = [
  { plugin: taintTolerationScore, weight: 3 },
  { plugin: nodeAffinityScore, weight: 2 },
  { plugin: leastAllocated, weight: 1 },
  { plugin: volumeBindingScore, weight: 1 },
  { plugin: podTopologySpreadScore, weight: 2 },
  { plugin: interPodAffinityScore, weight: 2 },
  { plugin: balancedAllocation, weight: 1 },
  { plugin: imageLocality, weight: 1 },
];
