process.env['KUBELAB_TEST_THOROUGH'] = '1';
await import('./x509.test.ts');
