import { type Page, expect, test } from '@playwright/test'

import { headersOf, signIn } from './support'

// This test saves screenshots of every page and tab in the directory SHOTS, using the server's current data. ONLY is an
// optional regular expression for their names. hack/console-shots runs the test on a dedicated cluster.
const { SHOTS: directory = '', ONLY: only = '' } = process.env
test.skip(directory === '', 'SHOTS is not set')

const layouts = {
  light: { colorScheme: 'light', width: 1440, height: 900 },
  dark: { colorScheme: 'dark', width: 1440, height: 900 },
  small: { colorScheme: 'light', width: 1120, height: 700 },
  phone: { colorScheme: 'light', width: 390, height: 844 },
} as const

// queries holds the URL parameters with which a page shows more than its default.
const queries: Record<string, string> = {
  'what-if': '?workers=10&gpus=2&cpus=8&memory=32', nodes: '?job=default%2Fdetector-sweep', notebooks: '?whose=all',
}

// forms holds the button with which a page opens a form.
const forms: Record<string, string> = { services: 'Deploy a service', vms: 'Create a VM' }

const wanted = (name: string) => new RegExp(only).test(name)

async function capture(page: Page, name: string) {
  await expect(page.locator('[aria-busy=true]')).toHaveCount(0)
  await page.waitForLoadState('networkidle', { timeout: 2000 }).catch(() => undefined) // A streaming log keeps the network busy.
  for (const [layout, { colorScheme, width, height }] of Object.entries(layouts)) {
    await page.setViewportSize({ width, height })
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    await page.screenshot({ path: `${directory}/${name}-${layout}.png`, fullPage: layout !== 'small' && name !== 'nodes' })
    expect.soft(await page.evaluate(() => document.documentElement.scrollWidth), `the width of ${name}-${layout}`).toBeLessThanOrEqual(width)
  }
  await page.setViewportSize(layouts.light)
}

async function visit(page: Page, name: string, path: string) {
  if (!wanted(name)) return
  await page.goto(path)
  await expect(page.getByRole('heading', { level: 1 })).toBeVisible()
  await capture(page, name)
}

const linksIn = (page: Page, navigation: string) =>
  page.getByRole('navigation', { name: navigation }).getByRole('link').evaluateAll((links) => links.map((link) => (link as HTMLAnchorElement).href))

test('every page and tab', async ({ page }) => {
  test.setTimeout(1_800_000)
  await page.goto('/console/')
  if (wanted('signin')) await capture(page, 'signin')
  await signIn(page, '/console/')
  for (const path of [...(await linksIn(page, 'Pages')), '/console/submit']) {
    const name = /\/console\/(.+)/.exec(path)?.[1] ?? 'overview'
    await visit(page, name, path + (queries[name] ?? ''))
    if (!forms[name] || !wanted(name)) continue
    await page.getByRole('button', { name: forms[name] }).click()
    await capture(page, `${name}-form`)
  }
  // A workload with a name such as show-failed gets screenshots with names such as job-failed-events.
  for (const noun of ['job', 'service', 'vm', 'notebook']) {
    const { items } = (await (await page.request.get(`/v1/${noun}s`, { headers: headersOf() })).json()) as { items: { id: string; name: string }[] | null }
    for (const { id, name } of (items ?? []).filter((item) => /^show-[a-z]+$/.test(item.name))) {
      await page.goto(`/console/${noun}s/${id}`)
      await expect(page.getByRole('heading', { name: 'Manifest' })).toBeVisible()
      for (const path of await linksIn(page, 'Tabs')) await visit(page, `${name.replace('show', noun)}-${new URL(path).searchParams.get('tab') ?? ''}`, path)
    }
  }
})
