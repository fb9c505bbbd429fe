export { answerFromZone, type ClusterView, type ZoneAnswer } from '@kubelab/api/dns-zone';
export { DnsServer, type DnsServerOptions } from './released.ts';
