export { type ServicePort, servicePorts, type Target } from '@kubelab/api/service-ports';
export { type BuiltInPod, builtInPods } from './built-in-pods.ts';
export { compileRules, type ProxySettings, TABLE } from './core/nftables.ts';
export { diffScript, fullScript, type RuleSet } from './core/ruleset.ts';
export { networkPolicies } from './policy-member.ts';
