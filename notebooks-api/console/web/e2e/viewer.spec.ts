import { type Page, expect, test } from '@playwright/test'

import { create, expectAccessible, expectFits, openPage, openTab, signIn } from './support'
import { job, schedule } from './workloads'

// The viewer has the role view in namespace a, and no permissions in their own namespace. The Go test has created the
// job view-failed.

const actions = /^(suspend|resume|cancel|delete|run|retry|clone|change|resubmit|submit|deploy|create|new|start|stop|scale|resize|reboot|promote|abort|roll|edit|silence|open (jupyter|a? ?terminal))\b/i

async function expectReadOnly(page: Page) {
  const main = page.getByRole('main')
  await expect(main.getByRole('heading', { level: 1 })).toBeVisible()
  await expect(main.locator('[aria-busy=true]')).toHaveCount(0)
  const outsideHeadings = main.locator(':not(th > button)') // The column "Start" sorts a table.
  await expect(main.getByRole('button', { name: actions }).and(outsideHeadings), page.url()).toHaveCount(0)
  await expect(main.locator('a.btn').filter({ hasText: actions }), page.url()).toHaveCount(0)
  await expect(main, page.url()).not.toContainText(/forbidden|do not have (permission|access)|GET \/v1/i)
}

async function expectReadOnlyTabs(page: Page) {
  const tabs = page.getByRole('navigation', { name: 'Tabs' }).getByRole('link')
  await expect(tabs.first()).toBeVisible()
  for (const name of await tabs.allTextContents()) {
    await openTab(page, name)
    await expect(tabs.filter({ hasText: name })).toHaveAttribute('aria-current', 'page')
    await expectReadOnly(page)
  }
  await expect(tabs.filter({ hasText: 'Terminal' })).toHaveCount(0)
}

test('a viewer sees workloads of every kind and is offered no action', async ({ page }) => {
  test.slow()
  const jobs = [await create(page, '/v1/jobs', job('view-job')), await create(page, '/v1/jobs', schedule('view-schedule'))]
  await create(page, '/v1/services', { name: 'view-shop', image: 'shop:1', ports: ['8080'], cpu: '10m' })
  await create(page, '/v1/vms', { name: 'view-box', image: 'machine:1' })
  await create(page, '/v1/notebooks', { name: 'view-lab', profile: 'small' })
  await signIn(page, '/console/', 'viewer')
  for (const name of ['Overview', 'What if', 'Queues', 'Nodes', 'Usage', 'Alerts', 'Images']) {
    await openPage(page, name)
    await expectReadOnly(page)
  }
  for (const [list, name] of Object.entries({ Jobs: 'view-job', Schedules: 'view-schedule', Services: 'view-shop', VMs: 'view-box', Notebooks: 'view-lab' })) {
    await openPage(page, list)
    const link = page.getByRole('main').getByRole('link', { name, exact: true }).first()
    await expect(link).toBeVisible()
    await expectReadOnly(page)
    await link.click()
    await expectReadOnlyTabs(page)
  }
  await page.goto(`/console/jobs/${jobs[0] ?? ''}?tab=terminal`)
  await expect(page.getByRole('table', { name: 'Pods' })).toBeVisible()
  await page.goto('/console/services/a.view-shop?tab=ports')
  await expect(page.getByRole('table', { name: 'Services' })).toContainText('view-shop.a.svc:8080')
  await expectAccessible(page)
  await expectFits(page)
})

test('a viewer learns why a job failed', async ({ page }) => {
  // Simulated pods write no logs.
  await page.route('**/logs?tail=*', (route) => route.fulfill({ body: 'epoch 3\n\x1b[31m<b>Killed</b>\x1b[0m\n' }))
  await signIn(page, '/console/jobs', 'viewer')
  await page.getByRole('link', { name: 'view-failed', exact: true }).first().click()
  await expect(page.getByRole('heading', { level: 1 })).toContainText('out of memory')
  await expect(page.getByRole('region', { name: 'Last log lines' })).toHaveText('epoch 3\n<b>Killed</b>')
  await expect(page.getByRole('row', { name: /Out of memory/ })).toContainText('137')
  await expectAccessible(page)
  await openTab(page, 'Events')
  await page.getByRole('button', { name: 'Warnings' }).click()
  await expect(page).toHaveURL(/show=warnings/)
  await page.reload()
  await expect(page.getByRole('table', { name: 'Events' })).toContainText('PodFailurePolicy')
  await expect(page.getByRole('table', { name: 'Events' })).not.toContainText('SuccessfulCreate')
  await expectAccessible(page)
  await expectFits(page)
})

test('a viewer follows a link to a foreign namespace and returns to their own', async ({ page }) => {
  await signIn(page, '/console/notebooks?namespace=b', 'viewer')
  await expect(page.getByText('You do not have permission to list notebooks in namespace b')).toBeVisible()
  await page.getByLabel('Namespace').selectOption('a')
  await expect(page.getByRole('heading', { level: 1 })).toContainText(/running|no notebooks/)
  await expectReadOnly(page)
  await page.goto(`/console/notebooks/${encodeURIComponent('a.<img src=x>')}`)
  await expect(page.getByRole('heading', { level: 1 })).toContainText('a.<img src=x> does not exist')
  await expect(page.getByRole('main')).not.toContainText('GET')
  await expectAccessible(page)
})
