/** Prometheus metrics. This is a separate entry point, because few processes need it at startup. */
export { Counter, Gauge, Histogram, Registry } from 'prom-client';
