await import('./reset.e2e.test.ts');
