export { type BuiltInPod, builtInPods } from './built-in-pods.ts';
export { networkPolicies } from './policy-member.ts';
