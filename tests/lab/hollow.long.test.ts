process.env['KUBELAB_TEST_THOROUGH'] = '1';
await import('./hollow.e2e.test.ts');
