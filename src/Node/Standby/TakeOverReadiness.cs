using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>Finds what would keep this cluster from accepting the source's writes after a takeover, on any member.</summary>
/// <param name="measure">Returns the limits and the free space of this member.</param>
internal sealed class TakeOverReadiness(IFollowSource source, CopyCluster cluster, IPeerTransport peers, Func<MemberCapacity> measure)
{
    public const string ReadOnlyRefusal = "This standby was started with --follow-read-only, so it never fences the source or takes over";

    private const long MinFreeDiskBytes = 64 << 20;

    /// <summary>Higher limits are not probed, because the probe itself would burden the source.</summary>
    private const long MaxProbedRequestBytes = 32 << 20;
    private const int MaxProbedTxnOps = 50_000;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Answers another member.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        Task.FromResult<ReadOnlyMemory<byte>>(measure().ToByteArray());

    /// <summary>The problems that this member knows without a call: alarms of the cluster, and its own space.</summary>
    public IReadOnlyList<string> FindOwnProblems() => [.. FindAlarms(), .. FindProblems(measure())];

    /// <summary>Asks all members and the source. Each problem is a sentence with its remedy, without the full stop.</summary>
    public async Task<IReadOnlyList<string>> FindProblemsAsync(CancellationToken cancellation)
    {
        IEnumerable<ulong> others = cluster.Machine.Membership.OthersThan(cluster.MemberId);
        Answer[] answers = await Task.WhenAll(others.Select(id => AskAsync(id, cancellation)));
        MemberCapacity[] members = [measure(), .. answers.Select(static answer => answer.Capacity).OfType<MemberCapacity>()];
        List<string> problems = [.. FindAlarms(), .. members.SelectMany(FindProblems).Distinct()];
        problems.AddRange(answers.Select(static answer => answer.Problem).OfType<string>());

        MemberCapacity fewestBytes = members.MinBy(static member => member.MaxRequestBytes)!;
        long bytes = fewestBytes.MaxRequestBytes;
        if (bytes <= MaxProbedRequestBytes && await source.AllowsLargerRequestsAsync((int)bytes, cancellation))
        {
            problems.Add(FormattableString.Invariant(
                $"The source accepts larger requests than the {bytes} bytes of {fewestBytes.Name}: raise --max-request-bytes to match"));
        }

        MemberCapacity fewestOps = members.MinBy(static member => member.MaxTxnOps)!;
        int ops = fewestOps.MaxTxnOps;
        if (ops <= MaxProbedTxnOps && await source.AllowsLongerTxnsAsync(ops, cancellation))
        {
            problems.Add(FormattableString.Invariant(
                $"The source accepts longer transactions than the {ops} operations of {fewestOps.Name}: raise --max-txn-ops to match"));
        }

        problems.AddRange(await FindMissingLimitsAsync(cancellation));
        return problems;
    }

    internal static IEnumerable<string> FindProblems(MemberCapacity member)
    {
        if (member.IsReadOnly)
        {
            yield return ReadOnlyRefusal;
        }

        long roomBytes = Math.Min(member.MaxRequestBytes, member.QuotaBytes / 10);
        if (member.QuotaBytes > 0 && member.UsedBytes + roomBytes >= member.QuotaBytes)
        {
            yield return FormattableString.Invariant(
                $"The data takes {member.UsedBytes} bytes, and the quota of {member.Name} is {member.QuotaBytes}: raise --quota-backend-bytes");
        }

        if (member.IsDiskFull || member.DiskFreeBytes is > 0 and < MinFreeDiskBytes)
        {
            yield return FormattableString.Invariant($"The disk of {member.Name} has only {member.DiskFreeBytes >> 20} MiB free: make room on it");
        }
    }

    /// <summary>Limits of folders are settings of each cluster. Without them, this cluster would accept writes that the source refuses.</summary>
    private async Task<IEnumerable<string>> FindMissingLimitsAsync(CancellationToken cancellation)
    {
        try
        {
            IEnumerable<ByteString> own = cluster.Machine.Limits.Folders.All.Select(static folder => folder.Limit.Folder);
            return (await source.ListLimitedFoldersAsync(cancellation)).Except(own).Select(static folder =>
                $"The source limits the folder {folder.ToStringUtf8()} and this cluster does not: "
                    + "set the limit on this cluster's Busiest page");
        }
        catch (FollowSourceException)
        {
            // The takeover itself decides whether it can do without the source.
            return [];
        }
    }

    private IEnumerable<string> FindAlarms() => cluster.Machine.Alarms.Get(AlarmType.None)
        .Select(static alarm => alarm.Alarm.ToString().ToUpperInvariant())
        .Distinct()
        .Select(static name => $"This cluster has an active {name} alarm and would refuse writes: fix its cause, "
            + "then run etcdctl alarm disarm against this cluster");

    /// <summary>The answer is empty for a member that is down.</summary>
    private async Task<Answer> AskAsync(ulong member, CancellationToken cancellation)
    {
        PeerAnswer<MemberCapacity> answer = await peers.AskAsync(
            member, PeerMethod.FollowCapacity, default, MemberCapacity.Parser.ParseFrom, CallTimeout, cluster.Time, cancellation);
        string name = cluster.Machine.Membership.NameOrId(member);
        if (answer.LacksMethod)
        {
            // As the leader, it would leave the takeover undone or unchecked, and end leases that are renewed at the source.
            return new Answer(Problem: $"The member {name} runs without --follow: "
                + "start it with the same release and --follow flags as this member");
        }

        return answer.IsUnreadable
            ? new Answer(Problem: $"The answer of the member {name} about its limits cannot be read: run the same release on all members")
            : new Answer(Capacity: answer.Value);
    }

    private sealed record Answer(MemberCapacity? Capacity = null, string? Problem = null);
}
