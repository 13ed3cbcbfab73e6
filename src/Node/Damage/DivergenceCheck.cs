using Google.Protobuf;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Damage;

/// <summary>The hashes of all stores at one revision.</summary>
/// <param name="Others">The hashes that can be compared with <paramref name="Own"/>, by member.</param>
/// <param name="Uncompared">Why the other stores cannot be compared, by member.</param>
internal sealed record StoreHashes(HashKVResponse Own, IReadOnlyDictionary<ulong, uint> Others, IReadOnlyDictionary<ulong, string> Uncompared);

/// <summary>The result of a comparison, from the view of this member. The lists have the IDs of the other members.</summary>
internal sealed record StoreComparison(
    long Revision, MonotonicMoment At, IReadOnlyList<ulong> Same, IReadOnlyList<ulong> Differing, IReadOnlyList<ulong> Uncompared);

/// <summary>
/// Computes etcd's hash over all revisions that are not compacted, on all members, so that their stores can be compared. A store that cannot be compared
/// does not count as equal: it stays due, and becomes a finding if that lasts although its member is connected. Thread-safe.
/// </summary>
internal sealed class DivergenceCheck(StateReader reader, EtcdStateMachine stateMachine, IPeerTransport peers, TimeProvider time) : IFindingSource
{
    private const int MaxAttempts = 20;
    private const int MaxCompactions = 3;

    /// <summary>A member that has just started, or is applying a compaction, fails one comparison.</summary>
    private const int FailuresPerFinding = 2;

    /// <summary>Enough for hundreds of gigabytes on a busy disk. A call to a member that is gone ends much earlier, with its connection.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromHours(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private volatile Dictionary<ulong, Failure> _failures = [];
    private volatile StoreComparison? _last;

    /// <summary>The last comparison that has ended; null before the first.</summary>
    public StoreComparison? Last => _last;

    /// <summary>Whether a member is connected whose store could not be compared the last time.</summary>
    public bool IsDue => _failures.Keys.Any(peers.IsConnected);

    /// <summary>Hashes all stores at the current revision. All members compute their hashes at the same time, which takes seconds with 30 GB.</summary>
    /// <exception cref="EtcdException">This member's store was compacted again and again meanwhile.</exception>
    public async Task<StoreHashes> HashStoresAsync(CancellationToken cancellation)
    {
        for (int compactions = 0; ; compactions++)
        {
            long revision = reader.Revision;
            try
            {
                StoreHashes hashes = await HashStoresAsync(revision, reader.HashKeptAsync(revision, cancellation), cancellation);
                Remember(hashes.Uncompared);
                ILookup<bool, ulong> isSame = hashes.Others.ToLookup(pair => pair.Value == hashes.Own.Hash, pair => pair.Key);
                _last = new StoreComparison(
                    revision, new MonotonicMoment(time), [.. isSame[true]], [.. isSame[false]], [.. hashes.Uncompared.Keys]);
                return hashes;
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
            {
                if (compactions == MaxCompactions)
                {
                    Remember(peers.Links.ToDictionary(link => link.MemberId, _ =>
                        "compactions removed the revisions before they could be compared"));
                    throw;
                }
            }
        }
    }

    /// <summary>Ends the findings of a member that compares no more.</summary>
    public void ForgetFailures() => _failures = [];

    /// <inheritdoc />
    public IEnumerable<Finding> FindProblems()
    {
        foreach ((ulong id, Failure failure) in _failures)
        {
            bool isKnownToDiffer = DivergenceReports.HasAlarm(stateMachine, id);
            if (failure.Count >= FailuresPerFinding && !isKnownToDiffer && peers.IsConnected(id) && stateMachine.Membership.Find(id) is { } member)
            {
                string name = member.NameOrId();
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.StoreUncompared,
                    $"The store of {name} could not be compared",
                    $"It may differ from the store of this node: {failure.Reason}.",
                    $"If {name} is catching up, wait: the comparison is repeated automatically. "
                        + $"Otherwise run {RecoverySteps.Doctor}, and do not delete any data, because the member that differs may have the "
                        + "newest writes. If this began with a restore, restore all members to the same state.")
                {
                    Subject = name,
                };
            }
        }
    }

    private async Task<StoreHashes> HashStoresAsync(long revision, Task<HashKVResponse> ownHash, CancellationToken cancellation)
    {
        Task<Answer[]> asking = Task.WhenAll(peers.Links.Select(link => HashMemberAsync(link.MemberId, revision, cancellation)));

        // Also after a cancellation, since the store is closed next.
        await Task.WhenAll(asking, ownHash);
        Answer[] answers = await asking;
        HashKVResponse own = await ownHash;
        var others = new Dictionary<ulong, uint>();
        var uncompared = new Dictionary<ulong, string>();
        foreach ((ulong member, HashKVResponse? hash, string reason) in answers)
        {
            // Compacted revisions are not part of the hash, so a member with another compacted revision has another hash.
            if (hash?.CompactRevision == own.CompactRevision)
            {
                others[member] = hash.Hash;
            }
            else
            {
                uncompared[member] = hash is null ? reason : "the two are compacted to different revisions";
            }
        }

        return new StoreHashes(own, others, uncompared);
    }

    private async Task<Answer> HashMemberAsync(ulong member, long revision, CancellationToken cancellation)
    {
        byte[] request = new HashKVRequest { Revision = revision }.ToByteArray();
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            PeerAnswer<HashKVResponse> answer = await peers.AskAsync(
                member, PeerMethod.HashKv, request, HashKVResponse.Parser.ParseFrom, CallTimeout, time, cancellation);
            if (answer.Error is not { } error)
            {
                return new Answer(member, answer.Value, "");
            }

            if (error == EtcdErrors.Compacted)
            {
                return new Answer(member, null, "it has compacted the newest revision of this node");
            }

            if (error != EtcdErrors.FutureRevision)
            {
                return new Answer(member, null, $"it returned no hash ({error.Message})");
            }

            await Task.Delay(RetryInterval, time, cancellation);
        }

        return new Answer(member, null, "it does not have the newest revision of this node");
    }

    /// <summary>Only failures with a connected member count, since another finding reports a member that is away.</summary>
    private void Remember(IReadOnlyDictionary<ulong, string> uncompared)
    {
        Dictionary<ulong, Failure> earlier = _failures;
        int CountOf(ulong id) => peers.IsConnected(id) ? (earlier.GetValueOrDefault(id)?.Count ?? 0) + 1 : 0;
        _failures = uncompared.ToDictionary(pair => pair.Key, pair => new Failure(pair.Value, CountOf(pair.Key)));
    }

    private sealed record Answer(ulong Member, HashKVResponse? Hash, string Reason);

    /// <param name="Count">How many comparisons in a row have failed.</param>
    private sealed record Failure(string Reason, int Count);
}
