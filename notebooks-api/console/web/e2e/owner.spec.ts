import { type Page, expect, test } from '@playwright/test'

import { confirm, expectAccessible, expectFits, headersOf, openTab, signIn } from './support'

// The tests run with the server's Content-Security-Policy, which the terminal must not violate.
test.use({ bypassCSP: false })
test.describe.configure({ timeout: 600_000 })
const slowly = expect.configure({ timeout: 180_000 })

const image = 'docker.io/library/busybox:1.37'
const publicKey = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ann'

let violations: string[] = []

test.beforeEach(({ page }) => {
  violations = []
  page.on('pageerror', (error) => violations.push(error.message))
  page.on('console', (message) => {
    if (message.text().includes('Content Security Policy')) violations.push(message.text())
  })
})

test.afterEach(() => expect(violations).toEqual([]))

const headline = (page: Page) => page.getByRole('heading', { level: 1 })
const field = (page: Page, label: string) => page.getByRole('dialog').getByLabel(label, { exact: true })
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

async function submit(page: Page, button: string, values: Record<string, string> = {}) {
  for (const [label, value] of Object.entries(values)) await field(page, label).fill(value)
  await page.getByRole('dialog').getByRole('button', { name: button, exact: true }).click()
}

async function expectUsable(page: Page) {
  await expectAccessible(page)
  await expectFits(page)
}

async function connect(page: Page, button = 'Connect') {
  await click(page, button)
  await expect(page.getByText('Connected.')).toBeVisible()
  await expect(page.getByLabel('Terminal input')).toBeFocused()
}

async function run(page: Page, command: string, output: string | RegExp) {
  await page.keyboard.insertText(command)
  await page.keyboard.press('Enter')
  await expect(page.getByRole('group', { name: 'Terminal screen' })).toContainText(output)
}

// patch changes the service as another user would.
async function patch(page: Page, data: object) {
  const response = await page.request.patch('/v1/services/ann.shop', { headers: headersOf(), data })
  expect(response.ok(), await response.text()).toBe(true)
}

test('the owner deploys a service, corrects mistakes and scales it', async ({ page }) => {
  await signIn(page, '/console/services')
  await expect(headline(page)).toHaveText('This namespace has no services.')
  await expectUsable(page)
  await click(page, 'Deploy a service')
  await click(page, 'Add a variable')
  await submit(page, 'Deploy', {
    Name: 'shop', Image: 'muster.local/none:1', Command: `sh -c 'trap exit TERM; httpd -f -p 8080 & wait'`, Ports: '8080', Hosts: 'shop.example.com',
    'Memory per pod': '64', 'Name of variable 1': 'GREETING', 'Value of variable 1': '<b>$5</b>',
  })
  await expect(field(page, 'Memory per pod')).toBeFocused()
  await expect(field(page, 'Memory per pod')).toHaveAccessibleDescription(/only 64 bytes/)
  await expectUsable(page)
  await submit(page, 'Deploy', { 'Memory per pod': '64Mi' })
  await slowly(headline(page)).toHaveText('The service cannot start.')
  await expect(page.getByRole('status').first()).toContainText('muster.local/none:1')

  await patch(page, { podAnnotations: ['example.com/kept=yes'] })
  await click(page, 'Edit')
  await expect(field(page, 'Value of variable 1')).toHaveValue('<b>$5</b>')
  await submit(page, 'Save', { Image: image })
  await slowly(headline(page)).toHaveText(/^Version \d is serving, with 1 of 1 pods ready/)
  const details = await page.request.get('/v1/services/ann.shop/details', { headers: headersOf() })
  expect(await details.text()).toContain('example.com/kept')

  await click(page, 'Scale')
  await submit(page, 'Scale', { Pods: '0' })
  await slowly(headline(page)).toContainText('scaled to zero')
  await click(page, 'Scale')
  await submit(page, 'Scale', { Pods: '2' })
  await slowly(headline(page)).toContainText('2 of 2 pods ready')
  await expectUsable(page)
})

test('the owner runs commands in a pod', async ({ page }) => {
  await signIn(page, '/console/services/ann.shop?tab=terminal')
  await connect(page)
  await run(page, 'echo "$GREETING"', '<b>$5</b>')
  await run(page, String.raw`printf '\033[38;2;255;128;0m%s\033[32m%s\033[0m\n' $((6*7000)) $((6*8000))`, '4200048000')
  await expect(page.getByText('42000', { exact: true })).toHaveCSS('color', 'rgb(255, 128, 0)')
  await expect(page.getByText('48000', { exact: true })).toHaveCSS('color', 'rgb(78, 154, 6)')
  await expectUsable(page)
  await page.setViewportSize({ width: 390, height: 844 })
  await run(page, 'until [ "$(stty size | cut -d" " -f2)" -lt 50 ]; do sleep 0.1; done; echo narrow-$((1+1))', 'narrow-2')
  await run(page, 'yes | head -c 300000; echo flood-$((1+1))', 'flood-2')

  await page.keyboard.press('Shift+Tab')
  await expect(page.getByLabel('Screen reader mode')).toBeFocused()
  await page.keyboard.press('Tab')
  await run(page, 'exit 3', 'exit 3')
  await expect(page.getByText('The shell has exited with code 3.')).toBeVisible()
  await connect(page, 'Reconnect')
  await run(page, 'echo again-$((1+1))', 'again-2')
})

test('a viewer sees the service, and gets no actions and no terminal', async ({ page }) => {
  await signIn(page, '/console/services?namespace=ann', 'viewer')
  await expect(headline(page)).toHaveText('1 service is running.')
  await expectUsable(page)
  await page.getByRole('link', { name: 'shop', exact: true }).click()
  await expect(headline(page)).toContainText('is serving')
  await expect(page.getByRole('button', { name: /Edit|Scale|Delete|Roll back|Serve anyway/ })).toHaveCount(0)
  await expect(page.getByRole('link', { name: 'Terminal' })).toHaveCount(0)
  const refused = await page.request.get('/v1/services/ann.shop/terminal?pod=any', { headers: headersOf('viewer') })
  expect(refused.status()).toBe(403)
})

test('the owner steers a canary, rolls back and deletes the service', async ({ page }) => {
  await signIn(page, '/console/services/ann.shop')
  await expect(headline(page)).toContainText('is serving')
  const stable = Number(/\d+/.exec(await headline(page).innerText())?.[0])
  await click(page, 'Edit')
  await page.getByLabel('Roll out new versions as a canary').check()
  await submit(page, 'Save', { 'Value of variable 1': 'two', Pods: '1', Steps: '10, 50, 100', 'Step duration': '1h' })
  await slowly(headline(page)).toHaveText(`Version ${stable + 1} gets 10% of the requests.`)
  await expect(page.getByRole('figure', { name: 'Traffic split' })).toContainText(`Version ${stable}: 90%`)
  await expectUsable(page)
  await confirm(page, 'Next step')
  await slowly(headline(page)).toHaveText(`Version ${stable + 1} gets 50% of the requests.`)

  // Another user deploys while the owner is about to promote.
  await click(page, 'Promote')
  await patch(page, { env: ['GREETING=three'] })
  await submit(page, 'Promote')
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('nothing was done')
  await submit(page, 'Go back')

  const next = stable + 2
  await slowly(headline(page)).toHaveText(`Version ${next} gets 10% of the requests.`)
  await confirm(page, 'Abort')
  await slowly(headline(page)).toContainText(`Version ${stable} is serving`)
  await confirm(page, `Retry: version ${next}`, 'Retry')
  await slowly(headline(page)).toHaveText(`Version ${next} gets 10% of the requests.`)
  await confirm(page, 'Promote')
  await slowly(headline(page)).toContainText(`Version ${next} is serving`)
  await confirm(page, `Roll back: version ${stable}`, 'Roll back')
  await slowly(page.getByRole('row', { name: `Version ${next}` })).toContainText('rolled back')

  await confirm(page, 'Delete')
  await expect(page.getByText('Service shop was deleted.')).toBeVisible()
})

test('the owner creates, uses, resizes and deletes a VM', async ({ page }) => {
  await signIn(page, '/console/vms')
  await expect(headline(page)).toHaveText('This namespace has no VMs.')
  await click(page, 'Create a VM')
  await submit(page, 'Create', { Name: 'box', 'SSH public keys': publicKey.slice(0, 40) })
  await expect(field(page, 'SSH public keys')).toHaveAccessibleDescription(/not a complete SSH public key/)
  await expectUsable(page)
  await submit(page, 'Create', { 'SSH public keys': publicKey })
  await slowly(headline(page)).toContainText('The VM has been running')
  await expectUsable(page)
  await openTab(page, 'Terminal')
  await connect(page)
  await run(page, 'echo kept-$((1+1)) | tee note', 'kept-2')

  await confirm(page, 'Stop')
  await slowly(headline(page)).toHaveText('The VM is stopped.')
  await click(page, 'Resize')
  await submit(page, 'Resize', { Memory: '2Gi', 'Disk size': '1Gi' })
  await expect(field(page, 'Disk size')).toHaveAccessibleDescription(/shrink/)
  await submit(page, 'Resize', { 'Disk size': '10Gi' })
  await expect(page.getByText('1 CPU, 2Gi of memory')).toBeVisible()
  await click(page, 'Start')
  await slowly(headline(page)).toContainText('The VM has been running')
  await connect(page, 'Reconnect')
  await run(page, 'cat note', 'kept-2')
  await confirm(page, 'Reboot')
  await slowly(page.getByRole('button', { name: 'Reconnect' })).toBeVisible()

  await click(page, 'Delete')
  await page.getByLabel('Also delete the disk').check()
  await submit(page, 'Delete')
  await expect(page.getByText('VM box was deleted. Its disk, box-disk, was deleted.')).toBeVisible()
  await expectUsable(page)
})
