using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Protos.Runs;

namespace WebEtcd.Logic.Runs;

/// <summary>Describes a plan in few bytes, so that any member can plan the rest of its run.</summary>
internal static class RunIntents
{
    private const int ChangeBits = 2;

    /// <summary>Returns null for a plan that cannot be made again.</summary>
    public static RunIntent? Of(BulkPlan plan)
    {
        if (plan.Action is null)
        {
            return null;
        }

        IReadOnlyList<PlannedKey> writes = NeedsFile(plan.Action) ? [] : plan.Writes;
        return new RunIntent
        {
            Action = plan.Action,
            Revision = plan.FirstRevision ?? plan.Revision,
            Folder = ByteString.CopyFrom(plan.Folder),
            Writes = { writes.Select(HashOf) },
        };
    }

    /// <summary>
    /// Reduces a new plan of the same action to the rest of the run: to writes of the first plan, whose keys have not changed since.
    /// The new plan can have more, because it may be made with other rights, without ticks and without masks.
    /// </summary>
    public static BulkPlan RestOf(RunIntent intent, BulkPlan plan)
    {
        HashSet<ulong> writes = [.. intent.Writes];
        HashSet<ulong> names = [.. writes.Select(write => write >> ChangeBits)];
        bool WasPlanned(PlannedKey key) => names.Contains(HashOf(key) >> ChangeBits);

        // A deletion leaves no revision, but changes what has to be written.
        bool HasChanged(PlannedKey key) =>
            Math.Max(key.ModRevision, key.SourceRevision) > intent.Revision || (!writes.Contains(HashOf(key)) && WasPlanned(key));
        BulkPlan marked = plan.With(
            [.. plan.Keys.Select(key => plan.IsWritten(key) && HasChanged(key) ? key with { Change = PlannedChange.ChangedSince } : key)]);
        return marked.Choose(WasPlanned) with { IsChoice = false, FirstRevision = intent.Revision };
    }

    /// <summary>Such a run is continued by repeating its action.</summary>
    public static bool NeedsFile(RunAction? action) => action?.KindCase is RunAction.KindOneofCase.File or RunAction.KindOneofCase.Backup;

    /// <summary>Identifies a file by the keys and values that it would write.</summary>
    public static RunAction OfImport(IEnumerable<PlannedKey> keys, byte[] target)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (PlannedKey key in keys)
        {
            hash.AppendData(SHA256.HashData(key.Key));
            hash.AppendData(SHA256.HashData(key.Value!.Span));
        }

        return new RunAction { File = new ImportOfFile { Hash = ByteString.CopyFrom(hash.GetHashAndReset()), Target = ByteString.CopyFrom(target) } };
    }

    public static PrefixAtRevision At(ReadOnlySpan<byte> prefix, long revision) => new() { Prefix = ByteString.CopyFrom(prefix), Revision = revision };

    public static RunScope Of(KeyScope scope) => new()
    {
        Folder = ByteString.CopyFrom(scope.Folder),
        Contains = ByteString.CopyFrom(scope.Contains),
        Revision = scope.Revision,
        Parts = { scope.Parts.Select(part => new RunScopePart { Name = ByteString.CopyFrom(part.Name), IsPrefix = part.IsPrefix }) },
    };

    public static KeyScope ScopeOf(RunScope scope) => new(
        scope.Folder.ToByteArray(), scope.Contains.ToByteArray(), scope.Revision, [.. scope.Parts.Select(part => (part.Name.ToByteArray(), part.IsPrefix))]);

    private static ulong HashOf(PlannedKey key) => (BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(key.Key)) << ChangeBits)
        | key.Change switch { PlannedChange.New => 1UL, PlannedChange.Changed => 2UL, PlannedChange.Deleted => 3UL, _ => 0UL };
}
