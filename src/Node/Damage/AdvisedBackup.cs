using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Damage;

/// <summary>Chooses the full backup that a damaged member advises. It needs no space, since the disk of the data directory may be failing.</summary>
internal static class AdvisedBackup
{
    /// <summary>Returns the address of the backup to restore, and sentences that name it; nulls if none can be used.</summary>
    /// <param name="names">The newest first.</param>
    public static async Task<(string? Address, string? Sentence)> ChooseAsync(
        IBackupPlace place, BackupKey? key, IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var reader = new BackupFileReader(new ChainStore(place), key);
        FileVerdict? unread = null;
        try
        {
            foreach (string name in names)
            {
                FileVerdict verdict = await reader.JudgeBackupAsync(name, start: null, cancellation);
                if (verdict.Kind == Verdict.Intact)
                {
                    return (verdict.Address, unread is null
                        ? $"Its newest intact backup is {verdict.Address}."
                        : $"{unread.Problem} Try the restore with that backup first. The older backup {verdict.Address} is intact.");
                }

                unread ??= verdict.Kind == Verdict.NotRead ? verdict : null;
            }
        }
        catch (OperationCanceledException) when (names.Count > 0)
        {
            return (place.AddressOf(names[0]), $"Its newest backup is {place.AddressOf(names[0])}, which the restore verifies.");
        }

        return unread is null ? default : (unread.Address, $"{unread.Problem} The restore tries that backup again, and verifies it.");
    }
}
