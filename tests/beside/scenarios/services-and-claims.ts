import type { Scenarios } from '../stage.ts';
import { claim, named, pod } from './objects.ts';

const service = (name: string, spec: object = {}) => ({
  ...named(name),
  spec: { ports: [{ name: 'web', port: 80 }], ...spec },
});
const usesClaim = (claimName: string) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
});

export const servicesAndClaims: Scenarios = {
  async 'service-and-slices'(s) {
    const selector = { app: 'web' };
    await s.create('services', service('web', { selector, ports: [{ port: 80, targetPort: 'http' }] }));
    await s.create('services', service('headless', { selector, clusterIP: 'None' }));
    await s.until('endpointslices', 'count', 2);
    await s.see('endpointslices', 'endpoints');
    await s.create(
      'pods',
      pod(
        'web',
        { hostname: 'one', subdomain: 'headless' },
        { ports: [{ name: 'http', containerPort: 8080 }] },
      ),
    );
    await s.until('endpoints/web', 'subsets.0.addresses.0.targetRef.name', 'web');
    await s.see('endpointslices', 'endpoints');
    await s.kubectl('get services,endpointslices');
    await s.patch('services/web', { spec: { ports: [{ port: 80, targetPort: 9090 }] } });
    await s.until('endpoints/web', 'subsets.0.ports.0.port', 9090);
    await s.delete('pods/web');
    await s.until('pods', 'count', 0);
    await s.see('endpoints');
    await s.kubectl('get endpointslices');
    await s.delete('services/web');
    await s.until('endpointslices', 'count', 1);
    await s.see('endpoints');
  },

  async 'service-types'(s) {
    await s.create('services', service('web', { type: 'NodePort', sessionAffinity: 'ClientIP' }));
    await s.patch('services/web', { spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local' } });
    await s.until('services/web', 'status.loadBalancer.ingress.0.ip', '<ip>');
    await s.see('services');
    await s.patch('services/web', { spec: { type: 'ClusterIP' } });
    await s.patch('services/web', { spec: { clusterIP: '10.96.0.77' } });
    await s.create('services', service('alias', { type: 'ExternalName', externalName: 'db.example.com' }));
    await s.create('services', service('taken', { clusterIP: '10.96.0.1' }));
    await s.create('services', service('outside', { clusterIP: '192.0.2.1' }));
    await s.create('services', service('low', { type: 'NodePort', ports: [{ port: 80, nodePort: 80 }] }));
    await s.create('services', service('unnamed', { ports: [{ port: 80 }, { port: 81 }] }));
    await s.see('services');
  },

  async 'service-without-selector'(s) {
    await s.create('services', service('db'));
    await s.create('endpoints', {
      ...named('db'),
      subsets: [{ addresses: [{ ip: '192.0.2.7' }], ports: [{ name: 'web', port: 80 }] }],
    });
    await s.until('endpointslices', 'count', 1);
    await s.see('endpointslices');
    await s.delete('services/db');
    await s.until('endpointslices', 'count', 0);
    await s.see('endpoints');
  },

  async 'claim-of-a-volume'(s) {
    const spec = {
      capacity: { storage: '2Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'manual',
      hostPath: { path: '/mnt/data' },
    };
    await s.create('persistentvolumes', { ...named('manual'), spec });
    await s.until('persistentvolumes/manual', 'status.phase', 'Available');
    await s.create('persistentvolumeclaims', claim('data', { storageClassName: 'manual' }));
    await s.until('persistentvolumeclaims/data', 'status.phase', 'Bound');
    await s.create('persistentvolumeclaims', claim('second', { storageClassName: '', volumeName: 'manual' }));
    await s.see('persistentvolumeclaims', 'persistentvolumes/manual');
    await s.kubectl('get pvc');
    await s.patch('persistentvolumeclaims/data', { spec: { resources: { requests: { storage: '3Gi' } } } });
    await s.delete('persistentvolumeclaims/data');
    await s.until('persistentvolumes/manual', 'status.phase', 'Released');
    await s.see('persistentvolumeclaims', 'persistentvolumes/manual');
  },

  async 'claim-in-use'(s) {
    await s.until('storageclasses/standard', 'code', 200);
    await s.create('persistentvolumeclaims', claim('data'));
    await s.until('events?fieldSelector=reason=WaitForFirstConsumer', 'count', 1);
    await s.create('pods', pod('user', usesClaim('data')));
    await s.create('pods', pod('lacking', usesClaim('absent')));
    await s.until('pods/user', 'status.phase', 'Running');
    await s.delete('persistentvolumeclaims/data');
    await s.see('persistentvolumeclaims', 'pods');
    await s.delete('pods/user');
    await s.until('persistentvolumeclaims', 'count', 0);
  },

  async 'ephemeral-volume'(s) {
    const ephemeral = { volumeClaimTemplate: { spec: claim('').spec } };
    await s.until('storageclasses/standard', 'code', 200);
    await s.create('pods', pod('user', { volumes: [{ name: 'scratch', ephemeral }] }));
    await s.until('pods/user', 'status.phase', 'Running');
    await s.see('persistentvolumeclaims', 'pods');
    await s.delete('pods/user');
    await s.until('persistentvolumeclaims', 'count', 0);
  },
};
