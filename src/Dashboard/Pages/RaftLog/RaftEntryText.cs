using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.RaftLog;

/// <summary>Describes entries of the log.</summary>
internal static class RaftEntryText
{
    // Request IDs have the low 16 bits of the proposer's member ID above this bit.
    private const int MemberIdShift = 48;

    public static string Kind(RaftEntryKind kind) => kind switch
    {
        RaftEntryKind.NoOp => "no-op",
        RaftEntryKind.Put => "put",
        RaftEntryKind.DeleteRange => "range delete",
        RaftEntryKind.Range => "range",
        RaftEntryKind.Txn => "txn",
        RaftEntryKind.Compaction => "compaction",
        RaftEntryKind.LeaseGrant => "lease grant",
        RaftEntryKind.LeaseRevoke => "lease revoke",
        RaftEntryKind.LeaseCheckpoint => "lease checkpoint",
        RaftEntryKind.Alarm => "alarm",
        RaftEntryKind.Authenticate => "sign-in",
        RaftEntryKind.Auth => "users and roles",
        RaftEntryKind.ClusterVersion => "cluster version",
        RaftEntryKind.MemberAttributes => "member attributes",
        RaftEntryKind.MemberChange => "conf change",
        RaftEntryKind.Follow => "copy",
        RaftEntryKind.Limit => "limit",
        RaftEntryKind.NotDecoded => "not decoded",
        _ => "unknown",
    };

    /// <summary>The description of entries without content.</summary>
    public static string WithoutItems(RaftEntryKind kind) => kind switch
    {
        RaftEntryKind.NoOp => "first entry of a new leader",
        RaftEntryKind.NotDecoded => "too large for this list; show the log up to this entry to read it",
        RaftEntryKind.Unknown => "written by another version",
        _ => "",
    };

    /// <summary>Whether an entry is received, stored, committed or applied.</summary>
    public static (string Word, string Weight) Progress(ulong index, RaftLogMarks marks) =>
        index <= marks.AppliedIndex ? ("applied", "good")
        : index <= marks.CommitIndex ? ("committed", "plain")
        : (index <= marks.StableIndex ? "stored" : "received", "warn");

    /// <summary>The member that received the request from the client; null when unknown or ambiguous.</summary>
    public static string? Proposer(RaftLogEntry entry, ClusterView view)
    {
        MemberView[] matches = [.. view.Members.Where(member => (member.MemberId & 0xFFFF) == entry.RequestId >> MemberIdShift)];
        return entry.RequestId != 0 && matches is [var proposer] ? MemberNames.Of(proposer) : null;
    }

    /// <summary>Counts the entries that are not yet on disk, committed or applied.</summary>
    public static string Sentence(RaftLogMarks marks)
    {
        List<string> parts = [];
        Add(marks.LastIndex, marks.StableIndex, "is not on this member's disk yet", "are not on this member's disk yet");
        Add(marks.LastIndex, marks.CommitIndex, "waits for a quorum", "wait for a quorum");
        Add(marks.CommitIndex, marks.AppliedIndex, "is committed and not applied yet", "are committed and not applied yet");
        return parts.Count == 0 ? "Everything in the log is committed and applied." : string.Join(", ", parts) + ".";

        void Add(ulong upper, ulong lower, string singular, string plural)
        {
            if (upper > lower)
            {
                parts.Add($"{Units.Plural((long)(upper - lower), "entry", "entries")} {(upper - lower == 1 ? singular : plural)}");
            }
        }
    }
}
