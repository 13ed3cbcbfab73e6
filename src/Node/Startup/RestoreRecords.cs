using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Startup;

internal static class RestoreRecords
{
    /// <summary>Returns null for no bytes, and for bytes that are no record.</summary>
    public static RestoreRecord? Parse(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes.IsEmpty ? null : RestoreRecord.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Returns null like <see cref="Parse"/>, and once the data has had a leader. No plan needs the record after that.</summary>
    /// <param name="lastTerm">The term of the last entry of the log.</param>
    public static RestoreSource? SourceOf(ReadOnlySpan<byte> bytes, ulong? lastTerm)
    {
        if (lastTerm != MembershipEntry.FoundingTerm || Parse(bytes) is not { } record)
        {
            return null;
        }

        string chain = record.SourceMoment.Length > 0 ? $"{record.SourceChain:x16}" : "";
        return new RestoreSource(record.SourceBackup, chain, record.SourceMoment, record.SourceRevision, record.StartRevision);
    }

    /// <summary>The arguments of <c>snapshot restore</c> that give the same state again.</summary>
    public static string ToArguments(this RestoreRecord record)
    {
        string source = record.SourceMoment.Length > 0 ? $"--chain {record.SourceChain:x16} --at {record.SourceMoment}" : record.SourceBackup;
        return FormattableString.Invariant($"{source} --bump-revision {record.StartRevision - record.SourceRevision}");
    }
}
