import { useIsMutating, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useNavigate } from 'react-router'

import { Problem } from '../api/client'
import { useDebounced } from '../ui/debounce'
import { type Submission, dryRunQuery, newKey, submit } from './request'
import { uploadKey } from './artifacts'

// useSubmission runs a dry run of the preview while the user types, and submits the job. preview is null while the
// input is too incomplete for a dry run.
export function useSubmission(submission: Submission, preview: Submission | null) {
  const client = useQueryClient()
  const navigate = useNavigate()
  // The key changes only after the server has rejected a request. If a response is lost, a second attempt with the same
  // key cannot create a second job.
  const [key, setKey] = useState(newKey)
  const mutation = useMutation({
    mutationFn: (request: Submission) => submit(request, key),
    onSuccess: async (job) => {
      void client.invalidateQueries({ queryKey: ['jobs'] })
      await navigate(`/jobs/${job.id ?? ''}`)
    },
    onError: (error) => {
      if (error instanceof Problem && error.status >= 400 && error.status < 500) setKey(newKey())
    },
  })
  // The estimate on the page can be for earlier input. A failed dry run does not prevent the submission.
  const check = useMutation({
    mutationFn: (request: Submission) => client.query({ ...dryRunQuery(request), staleTime: 10_000, retry: false }).then(({ job }) => job?.forecast, () => undefined),
  })
  const isSending = mutation.isPending || mutation.isSuccess
  const isUploading = useIsMutating({ mutationKey: uploadKey }) > 0
  const debounced = useDebounced(preview)
  const dryRun = useQuery({ ...dryRunQuery(debounced ?? submission), enabled: debounced !== null && !isSending })
  const failure = JSON.stringify(mutation.variables) === JSON.stringify(submission) && mutation.error instanceof Problem ? mutation.error : undefined
  return {
    dryRun,
    problem: failure ?? (preview ? dryRun.data?.rejection : undefined),
    busy: check.isPending || isSending || isUploading,
    // send submits the job, unless the job can never start. In that case, it sets unconfirmed.
    send: (onError: () => void) => check.mutate(submission, {
      onSuccess: (forecast) => {
        if (forecast?.start !== 'never') mutation.mutate(submission, { onError })
      },
    }),
    unconfirmed: check.data?.start === 'never' && check.variables
      ? { forecast: check.data, confirm: (onError: () => void) => mutation.mutate(check.variables, { onError }), dismiss: check.reset }
      : undefined,
  }
}
