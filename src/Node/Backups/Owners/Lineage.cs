using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Backups.Owners;

/// <summary>A restored cluster whose source has not been seen to go on.</summary>
internal sealed record Succession(Founding Restored, RestoreRecord Record);

/// <summary>What the notes of a place add to the marks of its chains. Pure, and immutable.</summary>
internal sealed class Lineage(IEnumerable<ClusterNote> notes)
{
    public IReadOnlyList<Founding> Foundings { get; } = Founding.Group(notes);

    public Founding? FoundingOf(BackupChain chain) => Foundings.FirstOrDefault(founding => founding.Chains.Contains(chain.Id));

    public bool AreOfOneFounding(BackupChain chain, BackupChain other) => FoundingOf(chain)?.Chains.Contains(other.Id) == true;

    /// <summary>
    /// Whether the cluster of one chain has run beside the other chain, and has found it to be foreign. An idle cluster leaves no other trace:
    /// by the marks, a clone or a rehearsal that has taken writes is simply ahead of it.
    /// </summary>
    public bool HaveParted(BackupChain chain, BackupChain other) => HasSeenAsForeign(chain, other) || HasSeenAsForeign(other, chain);

    /// <summary>The restores that have replaced their sources. Any other restore is a copy, such as a rehearsal.</summary>
    public IEnumerable<Succession> FindSuccessions(IReadOnlyList<BackupChain> chains) => Foundings
        .Select(founding => ParseRestore(founding.Restore) is { } record ? new Succession(founding, record) : null)
        .OfType<Succession>()
        .Where(succession => !HasLivedOn(succession.Record, chains));

    public static RestoreRecord? ParseRestore(byte[] record)
    {
        try
        {
            return record.Length == 0 ? null : RestoreRecord.Parser.ParseFrom(record);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private bool HasSeenAsForeign(BackupChain chain, BackupChain other) => FoundingOf(chain) is { } founding
        && (founding.Notes.Any(note => note.Chains.Contains(chain.Id) && note.Disowned.Contains(other.Name))
            || (FoundingOf(other) is { Restore.Length: > 0 } restored && restored != founding && founding.SeenRestores.Contains(restored.ClusterId)));

    /// <summary>An idle cluster adds no revision, but it notes the restored cluster when it finds it in its place.</summary>
    private bool HasLivedOn(RestoreRecord restore, IReadOnlyList<BackupChain> chains) =>
        chains.Any(chain => chain.Id == restore.SourceChain && chain.End.Revision > restore.SourceEndRevision)
        || Foundings.Any(source => source.IsSourceOf(restore) && source.SeenRestores.Contains(restore.ClusterId));
}
