/** The pod that the benchmarks write, of the size of a small web server's. */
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
