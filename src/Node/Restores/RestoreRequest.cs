using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>The flags that decide which state a restore gives.</summary>
/// <param name="At">The moment of a continuous backup; null for a full backup as it is.</param>
/// <param name="Chain">The beginning of the name of a chain; empty for any.</param>
/// <param name="Bump">The number to add to the revision; null to let the rules choose it.</param>
internal sealed record RestoreRequest(RestoreMoment? At = null, string Chain = "", long? Bump = null)
{
    public bool SkipsHashCheck { get; init; }

    /// <summary>The address of a full backup that a printed command names in place of its folder; null for the user's own source.</summary>
    public string? File { get; init; }

    /// <summary>The file with root's new password; null to keep the password of the backup.</summary>
    public RootPassword? RootPassword { get; init; }

    /// <summary>This request for a full backup as it is.</summary>
    public RestoreRequest ForFile(string address) => this with { File = address, At = null, Chain = "" };

    /// <summary>This request for the newer full backups, and then for the chains, between which a person must choose.</summary>
    public IEnumerable<RestoreRequest> ChoicesOf(LatestChoice latest, ChainVerdict verdict, IBackupPlace place) =>
        latest.Backups.Select(backup => ForFile(place.AddressOf(backup.Name))).Concat(ChoicesOf(verdict));

    /// <summary>This request for the last moment of each chain between which a person must choose.</summary>
    private IEnumerable<RestoreRequest> ChoicesOf(ChainVerdict verdict) => verdict.Rivals.Prepend(verdict.Newest)
        .Select(chain => this with { Chain = chain.Name, At = RestoreMoment.LastOf(chain) })
        .Where(static choice => choice.At is not null);
}

/// <summary>The member to restore, and the empty data directory for it.</summary>
internal sealed record RestoreTarget(NodeOptions Node, IDisk Disk, Storage.StorageOptions Storage)
{
    /// <summary>Runs after the backup was found and checked, before the first write.</summary>
    public Action? Begin { get; init; }
}

/// <param name="Description">Names the source in messages.</param>
/// <param name="TimeMs">When the old cluster had this state; 0 if the backup does not show that.</param>
internal sealed record RestoreResult(RestoreRecord Record, string Description, long KeyCount, int LeaseCount, long TimeMs)
{
    /// <summary>The request that gives the other members the same state, whatever is written to the place meanwhile.</summary>
    public RestoreRequest ForOthers { get; init; } = new();

    /// <summary>Says who owns the files, after a restore by root; null otherwise.</summary>
    public string? OwnerRemark { get; init; }
}
