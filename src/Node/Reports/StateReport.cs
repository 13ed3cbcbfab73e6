using WebEtcd.Node.Consensus;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Checkpoints;
using static System.FormattableString;

namespace WebEtcd.Node.Reports;

/// <summary>
/// What a node is doing at this moment, without keys or secrets. It must work while the node hangs, so it only reads counters: it calls
/// neither the raft thread nor the disk, and takes no lock that is held across I/O. Thread-safe.
/// </summary>
internal sealed class StateReport(
    MemberOptions member,
    ConsensusState state,
    DriverInbox inbox,
    ProposalTracker proposals,
    ApplyLoop apply,
    WriteAdmission admission,
    NodeStorage storage,
    MemoryBudget memory,
    IEnumerable<LogOutput> logs)
{
    private const int MaxDiskOperations = 20;

    /// <summary>The report of a process that has not opened its data directory or joined its cluster yet.</summary>
    public static string WriteWithoutNode() => Join([Heading("a node that is still starting"), Section("Memory", ProcessMemory), Threads()]);

    public string Write() => Join(ReadSections());

    /// <summary>Each section is a text of several lines.</summary>
    public IReadOnlyList<string> ReadSections() =>
    [
        Heading($"member {member.Name}"),
        Section("Pending disk operations", DiskOperations),
        Section("Raft", Raft),
        Section("Queues", Queues),
        Section("Memory", () => [.. ProcessMemory(), $"heap limit {Units.Bytes(memory.HeapBytes)}", .. memory.Shares.Select(Describe)]),
        Threads(),
    ];

    private static string Join(IEnumerable<string> sections) => string.Join("\n\n", sections) + "\n";

    private static string Heading(string subject) =>
        Invariant($"State report of {subject}: WebEtcd {ApiVersion.WebEtcd}, process {Environment.ProcessId}, {DateTime.UtcNow:u}");

    private static string Section(string title, Func<IEnumerable<string>> readLines)
    {
        try
        {
            return $"{title}:\n  {string.Join("\n  ", readLines().DefaultIfEmpty("none"))}";
        }
#pragma warning disable CA1031 // The node may be out of descriptors, for example. The report must not be what ends it.
        catch (Exception error)
#pragma warning restore CA1031
        {
            return $"{title}:\n  not known: {error.Message}";
        }
    }

    private static string Threads() => Section("Threads", ThreadTable.Read);

    private static string[] ProcessMemory() =>
    [
        $"resident {Units.Bytes(Environment.WorkingSet)}, heap with garbage {Units.Bytes(GC.GetTotalMemory(forceFullCollection: false))}",
        Invariant($"{GC.CollectionCount(0)} garbage collections have paused the node for {GC.GetTotalPauseDuration().TotalSeconds:0.000} s"),
    ];

    private static string Describe(MemoryShare share) => Invariant(
        $"share {share.Name}: {Units.Bytes(share.UsedBytes)} of {Units.Bytes(share.LimitBytes)}, {share.Waiting} waiting, {share.Refused} refused");

    private IEnumerable<string> DiskOperations()
    {
        IReadOnlyList<(TimeSpan Time, string Target, string Operation)> calls = storage.DiskWaits.List();
        foreach ((TimeSpan time, string path, string operation) in calls.Take(MaxDiskOperations))
        {
            yield return Invariant($"{operation} {path}, for {time.TotalSeconds:0.000} s");
        }

        if (calls.Count > MaxDiskOperations)
        {
            yield return Invariant($"and {calls.Count - MaxDiskOperations} younger operations");
        }
    }

    private string[] Raft() =>
    [
        Invariant($"{state.Role} in term {state.Term}, leader {(state.LeaderId is not 0 and var leader ? Units.MemberId(leader) : "not known")}"),
        Invariant($"commit index {state.CommitIndex}, applied index {state.AppliedIndex}, synced index {state.DurableIndex}"),
    ];

    private IEnumerable<string> Queues()
    {
        (int messages, int writes, int reads, int commands) = inbox.Waiting;
        yield return Invariant($"writes in the fair queue: {admission.Waiting}");
        yield return Invariant($"writes that wait for their result: {proposals.Pending}");
        yield return Invariant($"for the raft thread: {messages} messages, {writes} proposals, {reads} read requests, {commands} commands");
        yield return Invariant($"entries not synced: {state.UnsyncedEntries}");
        yield return Invariant($"entries committed but not applied: {apply.Backlog}");
        yield return Invariant($"work items for the {ThreadPool.ThreadCount} threads of the pool: {ThreadPool.PendingWorkItemCount}");
        foreach (LogOutput log in logs)
        {
            yield return Invariant($"log output {log.Name}: {Units.Bytes(log.QueuedBytes)}, current write for {log.Wait.TotalSeconds:0.000} s");
        }
    }
}
