import { execSync } from 'node:child_process'

import { defineConfig } from '@playwright/test'

// Use the installed browser: CHROMIUM if it is set, or else a browser on the PATH.
const browser = process.env.CHROMIUM ?? execSync('command -v chromium || command -v chromium-browser || command -v google-chrome', { encoding: 'utf8' }).trim()

export default defineConfig({
  testDir: 'e2e',
  workers: 1,
  // The timeouts are long, so that the tests do not fail on a busy machine.
  timeout: 180_000,
  expect: { timeout: 60_000 },
  reporter: 'line',
  outputDir: process.env.E2E_OUTPUT ?? 'test-results',
  use: {
    baseURL: process.env.MUSTER_SERVER,
    viewport: { width: 1440, height: 900 }, // At this width, no page is in the "More" menu.
    screenshot: 'only-on-failure',
    bypassCSP: true, // Required to inject axe into the pages.
    launchOptions: {
      executablePath: browser,
      args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
    },
  },
})
