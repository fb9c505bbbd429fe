/** A released entry point. kubelab's own components use the registry in `metrics.ts`. */
export { Counter, Gauge, Histogram, Registry } from 'prom-client';
