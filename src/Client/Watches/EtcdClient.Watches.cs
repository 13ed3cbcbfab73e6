using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using WebEtcd.Client.Calls;

namespace WebEtcd.Client;

/// <content>Watches. They continue on another member after a failure, without missing or repeating a change.</content>
public sealed partial class EtcdClient
{
    /// <summary>
    /// Returns each change of a range, in order. Without <see cref="EtcdWatchOptions.FromRevision"/>, the watch begins when the enumeration begins. To miss nothing after a
    /// write, begin at the revision that the write returned.
    /// </summary>
    /// <exception cref="EtcdCompactedException">
    /// The next changes were compacted before they could be read, their previous values are too large for the server,
    /// or the revision of the cluster has fallen, as after a restore.
    /// <see cref="FollowAsync"/> continues after a compaction.
    /// </exception>
    /// <exception cref="EtcdException">No member answered at the beginning, or the server refused the watch.</exception>
    public async IAsyncEnumerable<EtcdEvent> WatchAsync(EtcdRange range, EtcdWatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        options ??= new EtcdWatchOptions();
        // A member may be behind, so the first revision comes from a linearizable read.
        long fromRevision = options.FromRevision > 0 ? options.FromRevision : (await CountKeysAsync(range, cancellationToken).ConfigureAwait(false)).Header.Revision + 1;
        using Watcher watcher = new(this, range, fromRevision, options.FromRevision > 0 ? 0 : fromRevision - 1, options.WithPrevious);
        while (true)
        {
            foreach (EtcdEvent change in await watcher.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return change;
            }
        }
    }

    /// <summary>
    /// Returns all keys of a range: at once, and again after each revision that changes them. If history was compacted while no member could be reached, it continues with
    /// the current keys, and <see cref="EtcdState.IsFresh"/> is set.
    /// </summary>
    /// <exception cref="EtcdException">No member answered at the beginning, or the server refused the watch.</exception>
    public async IAsyncEnumerable<EtcdState> FollowAsync(EtcdRange range, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        EtcdState state = await ReadStateAsync(range, null, cancellationToken).ConfigureAwait(false);
        yield return state;
        while (true)
        {
            using Watcher watcher = new(this, range, state.Revision + 1, state.Revision, false);
            while (await ReadUnlessCompactedAsync(watcher, cancellationToken).ConfigureAwait(false) is { } changes)
            {
                foreach (EtcdEvent[] revision in SplitByRevision(changes))
                {
                    state = state.WithChanges(revision);
                    yield return state;
                }
            }

            state = await ReadStateAsync(range, state, cancellationToken).ConfigureAwait(false);
            yield return state;
        }
    }

    private static IEnumerable<EtcdEvent[]> SplitByRevision(IReadOnlyList<EtcdEvent> changes)
    {
        int start = 0;
        for (int end = 1; end <= changes.Count; end++)
        {
            if (end == changes.Count || changes[end].Revision != changes[start].Revision)
            {
                yield return [.. changes.Skip(start).Take(end - start)];
                start = end;
            }
        }
    }

    private static async Task<IReadOnlyList<EtcdEvent>?> ReadUnlessCompactedAsync(Watcher watcher, CancellationToken cancellationToken)
    {
        try
        {
            return await watcher.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdCompactedException)
        {
            return null;
        }
    }

    private async Task<EtcdState> ReadStateAsync(EtcdRange range, EtcdState? previousState, CancellationToken cancellationToken)
    {
        Backoff backoff = new(1);
        while (true)
        {
            try
            {
                long revision = (await CountKeysAsync(range, cancellationToken).ConfigureAwait(false)).Header.Revision;
                ImmutableSortedDictionary<EtcdKey, EtcdEntry>.Builder entries = ImmutableSortedDictionary.CreateBuilder<EtcdKey, EtcdEntry>();
                await foreach (EtcdEntry entry in ListAsync(range, new EtcdListOptions { Revision = revision }, cancellationToken).ConfigureAwait(false))
                {
                    entries[entry.Key] = entry;
                }

                return EtcdState.FromFullRead(revision, entries.ToImmutable(), previousState);
            }
            catch (EtcdException error) when (error.Kind == EtcdErrorKind.Compacted || previousState is not null && error.IsTransient)
            {
                // The revision was compacted between two pages: read again. After the first state, wait for an unreachable cluster without a time limit.
                await backoff.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }
}

/// <summary>Options for a watch.</summary>
public sealed record EtcdWatchOptions
{
    /// <summary>The first revision to return, for changes in the past; 0 for changes from now on.</summary>
    public long FromRevision { get; init; }

    /// <summary>True to return the previous state of the key with each change.</summary>
    public bool WithPrevious { get; init; }
}
