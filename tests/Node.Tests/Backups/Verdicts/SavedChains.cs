using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

/// <summary>
/// Two backup locations, with and without encryption. Each has a full backup of revision 1, a piece for revision 2, a full backup of
/// revision 2, and a piece for each of the revisions 3 and 4. The piece of revision 3 is larger than one encrypted chunk.
/// </summary>
public sealed class SavedChains : IAsyncLifetime
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-verdicts-");
    private readonly BackupKey _key = BackupKey.OfText(Secret);

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(PathOf("key"), Secret);
        await SaveAsync("plain");
        await SaveAsync("encrypted", "--backup-key-file", PathOf("key"));
    }

    public ValueTask DisposeAsync()
    {
        _root.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    internal ChainCopy Copy(bool isEncrypted)
    {
        string source = PathOf(isEncrypted ? "encrypted" : "plain");
        string target = PathOf(Guid.NewGuid().ToString("N"));
        foreach (string path in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(target, Path.GetRelativePath(source, path));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(path, copy);
        }

        return new ChainCopy(target) { Key = isEncrypted ? _key : null };
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private async Task SaveAsync(string name, params string[] flags)
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(PathOf($"{name}-data"), new ShiftedTime(), ["--backup-dir", PathOf(name), .. flags]);
        await member.PutAsync("a");
        await member.SettleAsync();
        await member.TakeFullBackupAsync();
        await member.PutAsync("b", bytes: 200_000);
        await member.StepAsync();
        await member.PutAsync("c");
        await member.SettleAsync();
    }
}

/// <summary>A backup location that a test may change, and the three commands that read it.</summary>
internal sealed class ChainCopy(string directory)
{
    public string Directory => directory;

    public BackupKey? Key { get; set; }

    public IBackupPlace Place { get; set; } = new DirectoryPlace(directory);

    public ScratchFiles Scratch { get; set; } = new(new PhysicalDisk(), directory);

    public ChainFile[] Files =>
        [.. System.IO.Directory.GetFiles(Path.Combine(directory, ChainStore.Folder)).Select(path => ChainFile.Parse(Path.GetFileName(path))!)];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ChainFile PieceOf(long revision) => Files.Single(file => file.From.Revision == revision - 1 && file.To.Revision == revision);

    public ChainFile BaseOf(long revision) => Files.Single(file => file.Backup is not null && file.To.Revision == revision);

    public string PathOf(ChainFile file) => Path.Combine(directory, ChainStore.Folder, file.Name);

    public string BackupOf(long revision) => Path.Combine(directory, BaseOf(revision).Backup!);

    public string[] Notes() => [.. System.IO.Directory.GetFiles(Path.Combine(directory, NoteStore.Folder)).Order(StringComparer.Ordinal)];

    public void Intercept(Func<string, Stream, Stream> open) => Place = new FaultyPlace(new DirectoryPlace(directory), open);

    /// <summary>Returns the restored keys, or the refusal. No data directory is written.</summary>
    public async Task<(string? Keys, string Refusal)> RestoreAsync(string at = "latest")
    {
        string? keys = null;
        var restorer = new Restorer(Place, Key, Scratch, TimeProvider.System, _ => { })
        {
            BeforeWriting = (state, _) =>
            {
                keys = string.Concat(state.History.Select(record => record.KeyValue.Key.ToStringUtf8()));
                throw new OperationCanceledException();
            },
        };
        string target = Path.Combine(directory, "target");
        var request = new RestoreRequest(RestoreMoment.Parse(at, DateTimeOffset.UtcNow, TimeZoneInfo.Utc));
        Exception error = await Assert.ThrowsAnyAsync<Exception>(() => restorer.RestoreAsync(
            request, new RestoreTarget(RestoreDirectory.OptionsOfCopy(target), new PhysicalDisk(), new() { DataDirectory = target }), Cancellation));
        return (keys, keys is null ? Assert.IsType<IOException>(error, exactMatch: false).Message : "");
    }

    public Task<ChainReport> ListAsync(CheckScope scope) =>
        new ChainCheck(new ChainStore(Place), Key, Timeout.InfiniteTimeSpan) { Scope = scope }
            .RunAsync(() => PlaceListing.ReadAsync(Place, DateTimeOffset.UtcNow, Cancellation), Cancellation);

    public Task<CopyListing> DoctorAsync() => SavedCopies.ReadAsync(Place, Key, "", [], Cancellation, Cancellation);
}
