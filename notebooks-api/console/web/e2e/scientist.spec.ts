import { type Page, expect, test } from '@playwright/test'

import { confirm, create, expectAccessible, expectFits, headersOf, openPage, openTab, signIn } from './support'
import { job } from './workloads'

function jobOf(name: string, cpu: string, more: object = {}) {
  const containers = [{ name: 'main', image: 'none', resources: { requests: { cpu } } }]
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: { template: { spec: { restartPolicy: 'Never', containers, ...more } } } }
}

// windowsFile returns a text file as Windows PowerShell saves it.
function windowsFile(name: string, text: string) {
  return { name, mimeType: 'text/plain', buffer: Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le') }
}

const field = (page: Page, label: string) => page.getByLabel(label, { exact: true })
const estimate = (page: Page) => page.getByRole('status', { name: 'Expected start' })
const names = (page: Page) => page.getByRole('table', { name: 'Jobs' }).getByRole('link')

// submit submits the form, and returns the ID and the manifest of the new job.
async function submit(page: Page, button = 'Submit the job') {
  await page.getByRole('button', { name: button }).dblclick()
  await expect(page).toHaveURL(/\/jobs\/[\w-]+$/)
  const id = page.url().split('/').at(-1) ?? ''
  const { manifest } = await (await page.request.get(`/v1/jobs/${id}/clone`, { headers: headersOf() })).json()
  return { id, manifest }
}

async function existingJobs(page: Page): Promise<{ id: string }[]> {
  return (await (await page.request.get('/v1/jobs', { headers: headersOf() })).json()).items
}

test.afterEach(async ({ page }) => {
  for (const { id } of await existingJobs(page)) await page.request.delete(`/v1/jobs/${id}`, { headers: headersOf() })
})

test('a job with an uploaded script is submitted after mistakes are corrected', async ({ page }) => {
  await create(page, '/v1/jobs', jobOf('taken', '100m'))
  await signIn(page, '/console/jobs')
  await page.getByRole('link', { name: 'Submit a job' }).click()
  await expect(estimate(page)).toContainText('would start now')
  await field(page, 'CPUs per pod').fill('64')
  await expect(estimate(page)).toContainText('never')
  await field(page, 'CPUs per pod').fill('0.5')
  await page.getByRole('button', { name: 'Submit the job' }).click()
  await expect(field(page, 'Image')).toBeFocused()
  await field(page, 'Image').fill('busybox:1.37')
  await field(page, 'Memory per pod').fill('4')
  await expect(field(page, 'Memory per pod')).toHaveAccessibleDescription(/with a unit/)
  await field(page, 'Memory per pod').fill('512m')
  await expect(estimate(page)).toContainText('was taken as 512Mi')
  await field(page, 'Time limit').fill('soon')
  await expect(field(page, 'Time limit')).toHaveAccessibleDescription(/soon/)
  await field(page, 'Time limit').fill('1d')
  await field(page, 'Name').fill('taken')
  await expect(field(page, 'Name')).toHaveAccessibleDescription(/taken/)
  await expectAccessible(page)
  await field(page, 'Name').fill('')

  await field(page, 'Upload files').setInputFiles([windowsFile('grüße 1.sh', 'echo one\necho two\n'), { name: 'large.bin', mimeType: 'text/plain', buffer: Buffer.alloc(2 ** 21) }])
  await expect(page.getByText('converted to UTF-8 with Unix line ends')).toBeVisible()
  await expect(page.getByText('large.bin was not uploaded: the limit is 1 MiB')).toBeVisible()
  await expect(page.getByText('replaces the earlier file')).toHaveCount(0)
  await field(page, 'Upload files').setInputFiles(windowsFile('grüße 1.sh', 'echo one\necho two\n'))
  await expect(page.getByText('It replaces the earlier file with the same name.')).toBeVisible()
  await field(page, 'Command').fill('sh /files/*.sh')
  await expectAccessible(page)
  await expectFits(page)
  const { manifest } = await submit(page)
  const pod = manifest.spec.template.spec
  expect(pod.containers[0]).toMatchObject({ command: ['sh', '-c', 'sh /files/*.sh'], resources: { requests: { cpu: '500m', memory: '512Mi' }, limits: { memory: '512Mi' } } })
  const [, , path, url] = pod.initContainers[0].command
  expect(path).toBe('/files/gr__e 1.sh')
  expect(await (await page.request.get(url)).text()).toBe('echo one\necho two\n')
  expect(await existingJobs(page)).toHaveLength(2)
})

test('a job that can never start is submitted only after a confirmation', async ({ page }) => {
  await signIn(page, '/console/submit')
  await field(page, 'Image').fill('busybox:1.37')
  await field(page, 'CPUs per pod').fill('64')
  await field(page, 'CPUs per pod').press('Enter')
  await expect(page.getByRole('dialog', { name: 'Submit a job that cannot start?' })).toBeVisible()
  await expectAccessible(page)
  await page.getByRole('button', { name: 'Go back' }).click()
  expect(await existingJobs(page)).toHaveLength(0)
  await confirm(page, 'Submit the job', 'Submit anyway')
  await expect(page).toHaveURL(/\/jobs\/[\w-]+$/)
  expect(await existingJobs(page)).toHaveLength(1)
})

test('jobs are submitted from the Spark and TensorFlow forms, a template and a file', async ({ page }) => {
  await signIn(page, '/console/submit?from=spark')
  await field(page, 'Upload the application').setInputFiles(windowsFile('etl.py', 'print(1)\n'))
  await expect(field(page, 'Application file')).toHaveValue(/etl\.py$/)
  await field(page, 'Upload files').setInputFiles(windowsFile('helpers.py', 'x = 1\n'))
  await expect(page.getByRole('button', { name: 'Remove helpers.py' })).toBeVisible()
  await expect(estimate(page)).toContainText('would start now')
  await expectAccessible(page)
  expect((await submit(page)).manifest.spec).toMatchObject({ type: 'Python', deps: { pyFiles: [expect.stringMatching(/helpers\.py$/)] } })

  await page.goto('/console/submit?from=tensorflow')
  await field(page, 'Image').fill('tensorflow/tensorflow:2.20.0')
  await field(page, 'Workers').fill('3')
  expect((await submit(page)).manifest.spec.tfReplicaSpecs.Worker.replicas).toBe(3)

  await page.goto('/console/submit?from=template')
  await expect(field(page, 'Image')).toHaveValue('training:7')
  await expect(field(page, 'Pods')).toBeDisabled()
  await expectAccessible(page)
  await field(page, 'Environment variables').fill('EPOCHS=3')
  expect((await submit(page)).manifest.spec.template.spec.containers[0].env).toEqual([{ name: 'EPOCHS', value: '3' }])

  await page.goto('/console/submit?from=manifest')
  await field(page, 'Open a manifest file').setInputFiles({ name: 'latin.yaml', mimeType: 'text/plain', buffer: Buffer.from('# Grüße', 'latin1') })
  await expect(page.getByText('Save it as UTF-8')).toBeVisible()
  const text = JSON.stringify(jobOf('from-file', '100m'), null, 2)
  await field(page, 'Open a manifest file').setInputFiles(windowsFile('job.json', text.replace('restartPolicy', 'restartPolcy')))
  await expect(field(page, 'Manifest')).toHaveAccessibleDescription(/restartPolcy/)
  await expectAccessible(page)
  await expectFits(page)
  await field(page, 'Manifest').fill(text)
  expect((await submit(page)).manifest.metadata.generateName).toBe('from-file-')
})

test('a clone keeps the fields that the form does not show', async ({ page }) => {
  const values = ['no', '007', 'a: b', 'two\nlines', 'x #y', '', '\u0085\u2028é']
  const env = [{ name: 'NODE', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'spec.nodeName' } } }, ...values.map((value, i) => ({ name: `V${i}`, ...(value && { value }) }))]
  const containers = [{ name: 'main', image: 'wrong', args: ['--fast'], env, resources: { requests: { cpu: '100m' } } }]
  const original = await create(page, '/v1/jobs', jobOf('original', '', { containers, tolerations: [{ key: 'spot', operator: 'Exists' }] }))
  const { manifest: want } = await (await page.request.get(`/v1/jobs/${original}/clone`, { headers: headersOf() })).json()
  await signIn(page, `/console/jobs/${original}`)
  await confirm(page, 'Suspend')
  await expect(page.getByRole('button', { name: 'Resume' })).toBeVisible()
  for (const [image, asYAML] of [['right', false], ['other', true]] as const) {
    await page.goto(`/console/jobs/${original}`)
    await page.getByRole('link', { name: 'Clone and edit' }).click()
    await expect(field(page, 'Command')).toBeDisabled()
    await field(page, 'Image').fill(image)
    if (asYAML) await page.getByRole('button', { name: 'Edit as YAML' }).click()
    await expectAccessible(page)
    want.spec.template.spec.containers[0].image = image
    expect((await submit(page)).manifest.spec).toEqual(want.spec)
  }
})

test('the gang size of a clone follows its number of pods', async ({ page }) => {
  const original = await create(page, '/v1/jobs', job('gang', { pods: 3 }))
  await signIn(page, `/console/jobs/${original}`)
  await page.getByRole('link', { name: 'Clone and edit' }).click()
  await page.getByRole('button', { name: 'Edit as YAML' }).click()
  const text = page.getByRole('textbox', { name: 'Manifest' })
  await text.fill((await text.inputValue()).replace(/(parallelism|completions): 3/g, '$1: 2'))
  await submit(page)
  await expect(page.getByRole('region', { name: 'Manifest' })).toContainText('muster.sh/gang-members: "2"')
})

test('jobs are found, sorted and cancelled together', async ({ page }) => {
  const deleted = await create(page, '/v1/jobs', jobOf('sweep-deleted', '200m'))
  await page.request.delete(`/v1/jobs/${deleted}`, { headers: headersOf() })
  await create(page, '/v1/jobs', jobOf('sweep-large', '64'))
  await create(page, '/v1/jobs', jobOf('sweep-small', '100m'))
  const vanishing = await create(page, '/v1/jobs', jobOf('sweep-medium', '2'))
  await create(page, '/v1/jobs', jobOf('unrelated', '100m'))
  await signIn(page, '/console/jobs')
  await expect(page.locator('.term code')).toHaveText('muster jobs --namespace a --watch')
  await field(page, 'Search by name').pressSequentially('WEEP-')
  await page.getByRole('button', { name: 'CPUs' }).click()
  await expect(names(page)).toHaveText(['sweep-large', 'sweep-medium', 'sweep-deleted', 'sweep-small'])
  await page.getByRole('button', { name: 'CPUs' }).click()
  await page.reload()
  await expect(names(page)).toHaveText(['sweep-small', 'sweep-deleted', 'sweep-medium', 'sweep-large'])
  await field(page, 'Reason').selectOption({ label: 'Waiting: configuration change' })
  await expect(names(page)).toHaveText(['sweep-large'])
  await field(page, 'Reason').selectOption('')
  await expect(names(page)).toHaveCount(4)

  await field(page, 'Select all listed unfinished jobs').check()
  await expectAccessible(page)
  await expectFits(page, [390, 800, 1300])
  // Another client deletes one job just before the console cancels it.
  await page.route(`**/v1/jobs/${vanishing}:cancel`, async (route) => {
    await page.request.delete(`/v1/jobs/${vanishing}`, { headers: headersOf() })
    await route.continue()
  })
  await confirm(page, 'Cancel 3 jobs')
  await expect(page.getByText('Cancelled 2 of 3 jobs.')).toBeVisible()
  await expect(page.getByRole('list', { name: 'Results' })).toContainText('a/sweep-medium not cancelled: the job does not exist')
  await expectAccessible(page)
  await page.getByRole('button', { name: 'Clear filters' }).click()
  await field(page, 'State').selectOption('Running')
  await expect(names(page)).toHaveText(['unrelated'])

  await page.getByRole('button', { name: 'Find' }).click()
  await page.keyboard.type('p-delet')
  await expect(page.getByRole('option', { name: /sweep-deleted/ })).toBeVisible()
  await expectAccessible(page)
  await page.keyboard.press('Enter')
  await expect(page).toHaveURL(new RegExp(deleted))
})

test('a schedule is created, run, cloned, suspended and deleted', async ({ page }) => {
  await signIn(page, '/console/schedules')
  await expect(page.getByText('No schedules yet')).toBeVisible()
  await expectAccessible(page)
  await page.getByRole('link', { name: 'Create a schedule' }).click()
  await field(page, 'Name').fill('nightly')
  await field(page, 'Image').fill('busybox:1.37')
  await field(page, 'Schedule').fill('0 25 * * *')
  await expect(field(page, 'Schedule')).toHaveAttribute('aria-invalid', 'true')
  await field(page, 'Schedule').fill('0 2 29 2 *')
  await field(page, 'Time zone').selectOption('Europe/Paris')
  await expect(estimate(page)).toContainText('first run')
  await expectAccessible(page)
  await submit(page, 'Create the schedule')

  await openPage(page, 'Schedules')
  const row = page.getByRole('row', { name: /nightly/ })
  await expect(row).toContainText('0 2 29 2 * Europe/Paris')
  await page.getByRole('button', { name: 'Run now nightly' }).dblclick()
  await expect(row).toContainText('Running')
  await expectAccessible(page)
  await expectFits(page, [390, 800])
  await confirm(page, 'Suspend nightly', 'Suspend')
  await expect(row).toContainText('Suspended')
  await page.getByRole('button', { name: 'Resume nightly' }).click()
  await expect(row).not.toContainText('Suspended')

  await row.getByRole('link', { name: 'nightly', exact: true }).click()
  await openTab(page, 'Logs')
  await expect(field(page, 'Run')).toContainText('nightly-run-')
  await page.getByRole('link', { name: 'Open this run' }).click()
  await expect(page.getByText('run of nightly')).toBeVisible()
  await page.getByRole('link', { name: 'Clone and edit' }).click()
  const clone = await submit(page)
  await openPage(page, 'Schedules')
  await confirm(page, 'Delete nightly', 'Delete')
  await expect(page.getByText('No schedules yet')).toBeVisible()
  await expect.poll(async () => (await existingJobs(page)).map(({ id }) => id)).toEqual([clone.id])
})
