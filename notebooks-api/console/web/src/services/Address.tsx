import type { Service } from './queries'

// Address shows a service's URL. Only a URL at a host is a link, because a browser cannot reach a URL inside the cluster.
export function Address({ service: { url, name, namespace, addresses } }: { service: Service }) {
  if (!url) return addresses?.join(', ')
  const isExternal = /^https?:\/\//.test(url) && URL.canParse(url) && new URL(url).hostname !== `${name}.${namespace}`
  return isExternal ? <a className="link" href={url} target="_blank" rel="noreferrer">{url}</a> : url
}
