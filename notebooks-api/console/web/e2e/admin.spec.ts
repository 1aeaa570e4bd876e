import { expect, test } from '@playwright/test'

import { confirm, create, expectAccessible, expectFits, headersOf, openTab, signIn } from './support'
import { job, schedule } from './workloads'

// The administrator has the role admin in the namespaces a and b. Only b may use the queue of-b.

test('an administrator inspects and suspends another user’s job', async ({ page }) => {
  const markup = '<img src=x onerror=alert(1)>'
  const id = await create(page, '/v1/jobs', job('admin-job', { command: ['echo', markup], pods: 30 }))
  await signIn(page, `/console/jobs/${id}`, 'admin')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('30 pods are running on')
  await expect(page.getByText(`echo '${markup}'`)).toBeVisible()
  await expect(page.getByRole('region', { name: 'Manifest' })).toContainText(markup)
  await expect(page.locator('main img')).toHaveCount(0)
  await expectAccessible(page)
  await expectFits(page, [390, 701, 961, 1081, 1321, 1391, 1521])

  const pods = page.getByRole('table', { name: 'Pods' }).getByRole('link')
  await expect(pods).toHaveCount(25)
  await page.getByRole('button', { name: 'Next' }).click()
  await expect(pods).toHaveCount(5)
  await page.getByLabel('Filter pods').fill((await pods.first().textContent()) ?? '')
  await expect(page).toHaveURL(/pod=admin-job/)
  await page.reload()
  await expect(pods).toHaveCount(1)

  await openTab(page, 'Ports')
  await expect(page.getByRole('table', { name: 'Container ports' })).toContainText('6006/TCP')
  await confirm(page, 'Suspend')
  await expect(page.getByText(/suspended for \d+ s/)).toBeVisible()
  await openTab(page, 'Events')
  await expect(page.getByRole('row', { name: /Suspend requested/ })).toContainText('by admin/user')
  await expect(page.getByRole('row', { name: /SuccessfulCreate/ }).first()).toBeVisible()

  await page.request.delete(`/v1/jobs/${id}`, { headers: headersOf() })
  await openTab(page, 'Details')
  await expect(page.getByText('The job was deleted, so')).toBeVisible()
})

test('an administrator finds the runs of a schedule', async ({ page }) => {
  const id = await create(page, '/v1/jobs', schedule('admin-schedule'))
  await signIn(page, `/console/jobs/${id}`, 'admin')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('The next run starts in')
  await expect(page.getByRole('heading', { name: 'No runs yet' })).toBeVisible()
  await create(page, `/v1/jobs/${id}:run`, {})
  await expect(page.getByRole('table', { name: 'Runs' })).toBeVisible()
  await expectAccessible(page)
  await page.getByRole('table', { name: 'Runs' }).getByRole('link').click()
  await page.getByRole('link', { name: 'admin-schedule', exact: true }).click()
  await expect(page).toHaveURL(new RegExp(id))
})

test('an administrator starts a notebook for a team, after choosing a name that is taken', async ({ page }) => {
  await create(page, '/v1/notebooks', { namespace: 'b', name: 'taken', profile: 'small' }, 'admin')
  await signIn(page, '/console/notebooks', 'admin')
  const [queue, name] = [page.getByLabel('Queue'), page.getByLabel('Name', { exact: true })]
  await expect(queue.getByRole('option')).toHaveText(['Namespace default (default)', 'default', 'seen'])
  await page.getByLabel('Namespace').selectOption('b')
  await queue.selectOption('of-b')
  await name.fill('taken')
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await expect(name).toHaveAccessibleDescription(/already exists/)
  await expect(queue).toHaveValue('of-b')
  await expectAccessible(page)

  await name.fill('team-lab')
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await page.getByRole('link', { name: 'team-lab', exact: true }).click()
  await expect(page.getByRole('heading', { level: 1 })).toContainText('JupyterLab is running')
  await page.reload()
  await expect(page.getByRole('table', { name: 'Pods' })).toContainText('team-lab-notebook')
  await expect(page.getByRole('link', { name: 'of-b' }).first()).toBeVisible()
  await expectAccessible(page)
  await confirm(page, 'Stop team-lab', 'Stop')
  await confirm(page, 'Delete team-lab', 'Delete')
  await expect(page).toHaveURL(/notebooks\?namespace=b/)
})
