import { queryOptions } from '@tanstack/react-query'

import { Problem, api, dataOf, sessionEnded } from '../api/client'

export const uploadKey = ['upload']

// maxFileSize queries the size limit of an upload in bytes. It fails if the server or the user cannot store files.
export const maxFileSize = (namespace: string) =>
  queryOptions({
    queryKey: ['max-file-size', namespace],
    queryFn: async ({ signal }) => dataOf(await api.GET('/v1/artifacts', { params: { query: { namespace } }, signal })).maxSize,
    staleTime: Infinity,
    retry: false,
  })

// upload stores a file and returns the URL from which jobs download it. Unlike fetch, XMLHttpRequest reports progress.
export function upload(file: File, namespace: string, onProgress: (fraction: number) => void, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const request = new XMLHttpRequest()
    request.open('PUT', `/v1/artifacts/${encodeURIComponent(file.name)}?namespace=${encodeURIComponent(namespace)}`)
    request.setRequestHeader('Content-Type', 'application/octet-stream')
    request.responseType = 'json'
    request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / Math.max(total, 1))
    request.onloadend = () => {
      const { url, title } = (request.response ?? {}) as { url?: string; title?: string }
      if (url) resolve(url)
      else if (request.status === 401) reject(sessionEnded())
      else reject(new Problem(title ?? 'the connection was interrupted, or the namespace has no space left for files', request.status, ''))
    }
    signal.addEventListener('abort', () => request.abort())
    request.send(file)
  })
}
