using Google.Protobuf;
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

    /// <summary>The arguments of <c>snapshot restore</c> that give the same state again.</summary>
    public static string ToArguments(this RestoreRecord record)
    {
        string source = record.SourceMoment.Length > 0 ? $"--chain {record.SourceChain:x16} --at {record.SourceMoment}" : record.SourceBackup;
        return FormattableString.Invariant($"{source} --bump-revision {record.StartRevision - record.SourceRevision}");
    }
}
