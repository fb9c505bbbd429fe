export { certificateOfDer, namesOfCertificate } from './certificate.ts';
export {
  type CertificateRequest,
  certificateRequestOfDer,
  certificateRequestOfPem,
} from './certificate-request.ts';
export { x509Library } from './library.ts';
export { type PemBlock, pemBlocks } from './pem.ts';
