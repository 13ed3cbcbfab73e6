using Google.Protobuf;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Consensus;

/// <summary>What has shown that the history of a member is not part of its leader's.</summary>
internal enum DivergenceProof
{
    /// <summary>A message of the leader contradicts a committed entry.</summary>
    Log,

    /// <summary>The leader has found that the member's last term began otherwise than in its own history; see <see cref="TermMarks"/>.</summary>
    Term,

    /// <summary>The leader has confirmed a read with a commit index below the one that this member had when it asked.</summary>
    ReadIndex,

    /// <summary>The terms of the leader's snapshot contradict those of this member.</summary>
    Snapshot,

    /// <summary>The hashes of the stores differ at the same revision.</summary>
    Store,
}

/// <summary>
/// Stops a member whose history is not part of its leader's. Its copy may be the only right one, so nothing changes it any more: the member leaves
/// Raft and refuses clients, but its process runs, and explains. That outlasts restarts, until a person removes the member or forces a new cluster
/// from it. Thread-safe.
/// </summary>
internal sealed partial class Divergence(DamageMark mark, DriverInbox inbox, ConsensusState state, DivergenceRules rules, ILogger<Divergence> logger)
{
    /// <summary>Begins the reason of <see cref="DivergenceProof.Store"/>. The mark on the disk has only the reason.</summary>
    public const string StoreReason = "its store differs";

    private string? _reason;

    /// <summary>The proof, as the end of a sentence about the member; null while it has not diverged.</summary>
    public string? Reason => Volatile.Read(ref _reason);

    public bool IsDeclared => Reason is not null;

    /// <summary>The reason in the content of a <see cref="DamageMark"/>; null if that is empty, or notes damage.</summary>
    public static string? ReasonIn(ReadOnlySpan<byte> mark) =>
        !mark.IsEmpty && DamageReport.Parser.ParseFrom(mark) is { MayRun: false } report ? report.Text : null;

    public static bool IsStoreReason(string? reason) => reason?.StartsWith(StoreReason, StringComparison.Ordinal) == true;

    /// <summary>Continues the stop of an earlier process. Call before the first step of Raft.</summary>
    public void Resume()
    {
        if (ReasonIn(mark.Read()) is { } reason)
        {
            Stop(reason);
        }
    }

    /// <returns>False only if a simulation has planted that.</returns>
    public bool Declare(DivergenceProof proof, string reason)
    {
        if (!rules.Stops(proof))
        {
            return false;
        }

        if (Stop(reason) && !mark.TryWrite(new DamageReport { Text = reason }.ToByteArray()))
        {
            IsNotNoted();
        }

        return true;
    }

    private bool Stop(string reason)
    {
        if (Interlocked.CompareExchange(ref _reason, reason, null) is not null)
        {
            return false;
        }

        state.IsDiverged = true;
        inbox.Post(static node => node.Detach());
        Stops(reason);
        return true;
    }

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "This member is on another timeline than the cluster: {Reason}. It serves no clients, and keeps its data, which may have the newest "
            + "writes. Do not delete any data, and run 'webetcd doctor'")]
    private partial void Stops(string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Cannot record on disk that this member has stopped serving. Copy the data directory before this member restarts")]
    private partial void IsNotNoted();
}

/// <summary>Which members stop. Virtual, so that the simulation can plant the bug that a proof is ignored.</summary>
internal class DivergenceRules
{
    /// <summary>Stands for the whole cluster, as in etcd's alarms.</summary>
    public const ulong AnyMember = 0;

    /// <summary>
    /// The members whose store differs from that of a quorum, or else from that of the leader. This does not say that they are wrong.
    /// If the stores differ and neither is known, the result is <see cref="AnyMember"/>.
    /// </summary>
    /// <param name="hashes">The hashes of the stores that could be compared, by member.</param>
    public static ulong[] FindDiffering(IReadOnlyDictionary<ulong, uint> hashes, IReadOnlyCollection<ulong> voters, ulong leaderId)
    {
        IGrouping<uint, ulong>[] groups = [.. hashes.GroupBy(pair => pair.Value, pair => pair.Key)];
        if (groups.Length < 2)
        {
            return [];
        }

        IGrouping<uint, ulong>? serving = groups.FirstOrDefault(group => 2 * group.Count(voters.Contains) > voters.Count)
            ?? groups.FirstOrDefault(group => group.Contains(leaderId));
        return serving is null ? [AnyMember] : [.. hashes.Keys.Except(serving).Order()];
    }

    public virtual bool Stops(DivergenceProof proof) => true;
}
