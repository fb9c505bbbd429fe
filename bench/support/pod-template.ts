/**
 * The template of the pods that the benchmarks create. Its spec is about as large as that of a small web
 * server.
 */
export const TEMPLATE = {
  metadata: { labels: { app: 'bench' } },
  spec: {
    containers: [
      {
        name: 'web',
        image: 'bench:1',
        env: [{ name: 'PORT', value: '8080' }],
        ports: [{ containerPort: 8080 }],
        resources: { requests: { cpu: '10m', memory: '16Mi' } },
      },
    ],
  },
};
