using System.Runtime.CompilerServices;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Reads many old revisions faster than one watch can. Ten times a second, etcd reads the whole history that its slowest watcher lacks, and sends each watcher at most 1,000
/// revisions of it. So several watches, each of a part of the history, are faster and cost the source less.
/// </summary>
/// <param name="watch">Opens a watch from a revision.</param>
/// <param name="partRevisions">Revisions that each watch reads.</param>
internal sealed class CatchUpWatch(Func<long, CancellationToken, IAsyncEnumerable<SourceChanges>> watch, int partRevisions)
{
    private const int OpenParts = 8;

    /// <summary>Returns the changes from the first to the last revision, in order. The source must have the last revision.</summary>
    /// <exception cref="FollowSourceException">As <see cref="IFollowSource.WatchAsync"/>.</exception>
    public async IAsyncEnumerable<SourceChanges> ReadAsync(long first, long last, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var open = new Queue<Part>();
        try
        {
            for (long next = first; next <= last || open.Count > 0;)
            {
                while (next <= last && open.Count < OpenParts)
                {
                    open.Enqueue(new Part(watch, next, Math.Min(last, next + partRevisions - 1), cancellation));
                    next += partRevisions;
                }

                Part part = open.Peek();
                while (!part.IsComplete)
                {
                    yield return await part.ReadAsync();
                }

                await open.Dequeue().DisposeAsync();
            }
        }
        finally
        {
            while (open.TryDequeue(out Part? part))
            {
                await part.DisposeAsync();
            }
        }
    }

    /// <summary>A watch that begins at once, and is read when the parts before it are complete.</summary>
    private sealed class Part : IAsyncDisposable
    {
        private readonly CancellationTokenSource _end;
        private readonly IAsyncEnumerator<SourceChanges> _changes;
        private readonly long _last;
        private Task<bool> _next;

        public Part(Func<long, CancellationToken, IAsyncEnumerable<SourceChanges>> watch, long first, long last, CancellationToken cancellation)
        {
            _last = last;
            _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            _changes = watch(first, _end.Token).GetAsyncEnumerator(_end.Token);
            _next = _changes.MoveNextAsync().AsTask();
        }

        public bool IsComplete { get; private set; }

        public async Task<SourceChanges> ReadAsync()
        {
            if (!await _next)
            {
                throw new FollowSourceException("The source has closed a watch.");
            }

            SourceChanges changes = _changes.Current;
            IsComplete = changes.Revision >= _last;
            if (!IsComplete)
            {
                _next = _changes.MoveNextAsync().AsTask();
                return changes;
            }

            return changes.Revision == _last ? changes : new SourceChanges((List<Event>)[.. changes.Events.Where(change => change.Kv.ModRevision <= _last)], _last);
        }

        public async ValueTask DisposeAsync()
        {
            Cancel();
            await ((Task)_next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await _changes.DisposeAsync();
            _end.Dispose();
        }

        /// <summary>Cancels on this thread.</summary>
        private void Cancel() => _end.Cancel();
    }
}
