using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Protos.Runs;

namespace WebEtcd.Logic.Runs;

/// <summary>Describes a plan in few bytes, so that any member can plan the rest of its run.</summary>
internal static class RunIntents
{
    /// <summary>Returns null for a plan that cannot be made again.</summary>
    public static RunIntent? Of(BulkPlan plan)
    {
        if (plan.Action is null)
        {
            return null;
        }

        bool areTicked = plan.Writes.Count < plan.Unticked.Count;
        IEnumerable<ulong> hashes = (areTicked ? plan.Writes : plan.Unticked).Select(key => HashOf(key.Key));
        return new RunIntent
        {
            Action = plan.Action,
            Revision = plan.FirstRevision ?? plan.Revision,
            Folder = ByteString.CopyFrom(plan.Folder),
            KeyHashes = { hashes },
            AreTicked = areTicked,
        };
    }

    /// <summary>Reduces a new plan of the same action to the rest of the run. Keys that have changed since its dry run are left alone.</summary>
    public static BulkPlan RestOf(RunIntent intent, BulkPlan plan)
    {
        HashSet<ulong> hashes = [.. intent.KeyHashes];
        BulkPlan marked = plan.With([.. plan.Keys.Select(key =>
            plan.IsWritten(key) && Math.Max(key.ModRevision, key.SourceRevision) > intent.Revision ? key with { Change = PlannedChange.ChangedSince } : key)]);
        return marked.Choose(key => hashes.Contains(HashOf(key.Key)) == intent.AreTicked) with { IsChoice = false, FirstRevision = intent.Revision };
    }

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

    private static ulong HashOf(byte[] key) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(key));
}
