import { type Page, expect, test } from '@playwright/test'

import { create, expectAccessible, expectFits, headersOf, openPage, openTab, signIn } from './support'

// The cluster has a real node and a metrics store. The default channel chat works, and the channel broken fails.

test.describe.configure({ mode: 'serial', timeout: 360_000 })
test.use({ timezoneId: 'Asia/Shanghai' })

// The first values need two scrapes, and an alert also needs an evaluation.
const afterScrapes = { timeout: 180_000 }

// The pod of this job holds 100 MiB, because nothing reads the pipe.
const container = {
  name: 'main', image: 'busybox:1.37', command: ['sh', '-c', 'dd if=/dev/zero bs=100M count=1 | sleep 3600'],
  resources: { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } },
}
const hold = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'hold' }, spec: { template: { spec: { restartPolicy: 'Never', containers: [container] } } } }
let jobPage = ''

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const ruleNamed = (page: Page, name: string) => page.getByRole('listitem', { name, exact: true })

test('the charts show the memory that a pod uses', async ({ page }) => {
  jobPage = `/console/jobs/${await create(page, '/v1/jobs', hold)}`
  await signIn(page, jobPage)
  await openTab(page, 'Metrics')
  const memory = page.getByRole('figure', { name: 'Memory use' })
  await expect(memory).toContainText(/Total 10\d MiB, request 128 MiB, limit 256 MiB/, afterScrapes)
  await expect(page.getByRole('table', { name: 'Use of each pod' })).toContainText(/now 10\d MiB, peak 10\d MiB/)
  await expect(page.getByText('times in Asia/Shanghai')).toBeVisible()
  await expect(page.getByRole('list', { name: 'Metrics without data' })).toContainText('The pods request no GPUs.')

  const slider = memory.getByRole('slider')
  await expect(slider).not.toHaveAttribute('aria-valuemax', '0')
  await slider.press('End')
  await expect(slider).not.toHaveAttribute('aria-valuenow', '0')
  await slider.press('Home')
  await expect(slider).toHaveAttribute('aria-valuenow', '0')
  await slider.hover({ position: { x: ((await slider.boundingBox())?.width ?? 0) - 5, y: 50 } })
  await expect(slider).not.toHaveAttribute('aria-valuenow', '0')

  await button(page, 'Per pod').click()
  await expect(page).toHaveURL(/view=pods/)
  await page.getByLabel('Time range').selectOption('Last 15 minutes')
  await expect(page).toHaveURL(/since=15m/)
  await page.reload()
  await expect(memory).toContainText(/hold-\w+ 10\d MiB/)
  await expectAccessible(page)
  await expectFits(page)

  await page.getByLabel('Time range').selectOption('Custom range')
  await page.getByLabel('From').fill('2020-01-01T10:00')
  await page.getByLabel('To', { exact: true }).fill('2020-01-01T11:00')
  await button(page, 'Apply').click()
  await expect(page).toHaveURL(/since=2020-01-01T02/)
  await expect(page.getByText('The time range is outside')).toBeVisible()
  await button(page, 'Reset the charts').click()
  await expect(memory).toBeVisible()
})

test('a user creates a rule after two mistakes, and lowers its threshold until it fires', async ({ page }) => {
  await signIn(page, `${jobPage}?tab=alerts`)
  await expect(page.getByRole('heading', { name: 'No alert rule watches hold.' })).toBeVisible()
  await button(page, 'New rule').click()
  const [metric, threshold, channels] = [page.getByLabel('Metric', { exact: true }), page.getByLabel('Threshold'), page.getByLabel('Channels')]
  await expect(metric).toContainText('the waiting time')
  await expect(metric).not.toContainText('error rate')

  await threshold.fill('half')
  await expect(threshold).toHaveAccessibleDescription(/a percentage such as 80%/)
  await threshold.fill('90%')
  await page.getByLabel('Duration').fill('')
  await expect(page.getByRole('status', { name: 'Preview' })).toContainText('would not have fired')
  await page.getByLabel('Recipients').fill('ann')
  await page.getByLabel('Description').fill('<img src=x onerror=alert(1)>')
  await channels.fill('wechat')
  await button(page, 'Create').click()
  await expect(channels).toHaveAccessibleDescription(/the available channels are .*chat/)
  await expect(channels).toBeFocused()
  await expectAccessible(page)
  await expectFits(page)
  await channels.fill('chat')
  await button(page, 'Create').dblclick()

  const rule = ruleNamed(page, 'hold-memory')
  await expect(page.getByRole('dialog')).toHaveCount(0)
  await expect(rule).toContainText('job/hold: average memory use above 90%')
  await expect(rule).toContainText('<img src=x onerror=alert(1)>')
  await expect(rule).toContainText(/OK(39|40|41)/, afterScrapes)

  // A preview ignores the first minute after the store has started.
  const data = { target: { kind: 'job', name: 'hold' }, metric: 'memory', threshold: '1Mi' }
  await expect.poll(async () => (await page.request.post('/v1/alerts:preview', { headers: headersOf(), data })).text(), afterScrapes).toContain('job/hold')
  await button(page, 'Edit hold-memory').click()
  await threshold.fill('64Mi')
  await expect(page.getByRole('status', { name: 'Preview' })).toContainText('would have fired once')
  await button(page, 'Save').click()
  await expect(rule).toContainText('Firing for job/hold', afterScrapes)
  await expect(rule).toContainText('Sent through chat')
  await expectAccessible(page)
})

test('the page Alerts lists firing rules and failed deliveries first', async ({ page }) => {
  await create(page, '/v1/alerts', { name: 'a-quiet-rule', metric: 'vmDown' })
  await signIn(page, '/console/alerts')
  await button(page, 'New rule').click()
  await page.getByLabel('Metric', { exact: true }).selectOption('a failure')
  await page.getByLabel('Channels').fill('chat, broken')
  await page.getByLabel('Rule name').fill('hold-memory')
  await button(page, 'Create').click()
  await expect(page.getByLabel('Rule name')).toHaveAccessibleDescription(/already exists/)
  await page.getByLabel('Rule name').fill('failures')
  await button(page, 'Create').click()

  await button(page, 'Test failures').click()
  await expect(ruleNamed(page, 'failures')).toContainText('The test reached 1 of 2 destinations.')
  await expect(ruleNamed(page, 'failures')).toContainText('Failed to send through broken')
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('1 rule is firing and 1 rule has a failed delivery.')
  await expect(page.getByRole('list', { name: 'Alert rules' }).locator('> li')).toContainText(['hold-memory', 'failures', 'a-quiet-rule'])
  await expectAccessible(page)
  await expectFits(page, [390, 1081])
  await ruleNamed(page, 'hold-memory').getByRole('link').last().click()
  await expect(page).toHaveURL(jobPage)
})

test('a viewer sees charts and rules, and is offered no action', async ({ page }) => {
  await signIn(page, `${jobPage}?tab=metrics`, 'viewer')
  await expect(page.getByRole('figure', { name: 'Memory use' })).toBeVisible()
  await openTab(page, 'Alerts')
  await expect(ruleNamed(page, 'failures')).toBeVisible()
  await expect(ruleNamed(page, 'a-quiet-rule')).toHaveCount(0)
  await expect(page.getByRole('button', { name: /New rule|Edit|Test|Silence|Delete/ })).toHaveCount(0)
  await openPage(page, 'Alerts')
  await expect(ruleNamed(page, 'a-quiet-rule')).toBeVisible()
  await expect(page.getByRole('button', { name: /New rule|Edit|Test|Silence|Delete/ })).toHaveCount(0)
})

test('a user silences a rule, ends the silence and deletes the rule', async ({ page }) => {
  await signIn(page, '/console/alerts')
  const rule = ruleNamed(page, 'hold-memory')
  await button(page, 'Silence hold-memory').click()
  await page.getByLabel('Duration').fill('soon')
  await button(page, 'Silence').click()
  await expect(page.getByLabel('Duration')).toHaveAttribute('aria-invalid', 'true')
  await page.getByLabel('Duration').fill('1d')
  await button(page, 'Silence').click()
  await expect(rule).toContainText('Silenced until')
  await button(page, 'Unsilence hold-memory').click()
  await expect(rule).not.toContainText('Silenced until')

  await button(page, 'Delete hold-memory').click()
  await expectAccessible(page)
  await button(page, 'Delete').click()
  await expect(rule).toHaveCount(0)
})
