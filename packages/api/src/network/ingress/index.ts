/**
 * What the built-in ingress controller makes of an Ingress. The controller and `why` both use these rules.
 */
export * from './annotations.ts';
export * from './class.ts';
export * from './conflicts.ts';
export * from './nginx-values.ts';
export * from './notices.ts';
export * from './references.ts';
export * from './unsupported.ts';
