using System.Text.Json;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The bucket that all pods share.</summary>
internal sealed class Bucket(DrillPlant plant)
{
    public const string RightKeyFile = "right.key";
    public const string WrongKeyFile = "wrong.key";

    // Deriving a key takes longer than a whole life, so all lives share one derivation of each.
    private static readonly BackupKey s_rightKey = BackupKey.OfText(RightKeyFile);
    private static readonly BackupKey s_wrongKey = BackupKey.OfText(WrongKeyFile);

    private readonly Dictionary<string, (byte[] Bytes, DateTimeOffset ChangedAt)> _away = [];

    public SortedDictionary<string, (byte[] Bytes, DateTimeOffset ChangedAt)> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the calls of members fail.</summary>
    public bool IsDown { get; set; }

    /// <summary>How much longer than other calls an upload may take.</summary>
    public int MaxUploadMs { get; set; }

    /// <summary>The same for a download, such as a read-back.</summary>
    public int MaxDownloadMs { get; set; }

    /// <summary>Whether the answer to a member's upload or download is lost.</summary>
    public Func<bool> LosesAnswer { get; set; } = () => false;

    public DrillPlant Plant => plant;

    /// <summary>The paths that the listings of members lack.</summary>
    public Predicate<string> IsUnlisted { get; set; } = _ => false;

    /// <summary>Gets the path of each file that is about to be deleted.</summary>
    public Action<string>? OnDeleting { get; set; }

    public int Deletions { get; private set; }

    public bool HasEncryptedFiles { get; private set; }

    public bool HasFilesAway => _away.Count > 0;

    public static BackupKey? KeyIn(string? file) => file is null ? null : file == RightKeyFile ? s_rightKey : s_wrongKey;

    /// <summary>As if the files so far had been saved with a key that no member has now.</summary>
    public void Encrypt()
    {
        HasEncryptedFiles = true;
        foreach (string path in Files.Keys.Where(path => !path.EndsWith(".json", StringComparison.Ordinal)).ToList())
        {
            (byte[] bytes, DateTimeOffset changedAt) = Files[path];
            IAsyncEnumerable<ReadOnlyMemory<byte>> parts = BackupEncryption.EncryptAsync(
                new ReadOnlyMemory<byte>[] { bytes }.ToAsyncEnumerable(), s_rightKey, s_rightKey.NewSeriesHeader(), CancellationToken.None);
            byte[] encrypted = [.. parts.ToBlockingEnumerable().SelectMany(part => part.ToArray())];
            Files.Remove(path);
            Files[path.StartsWith(ChainStore.Folder, StringComparison.Ordinal) ? $"{path}.enc" : path] = (encrypted, changedAt);
            foreach (string notePath in Files.Keys.Where(other => other.StartsWith($"{NoteStore.Folder}/{path}.", StringComparison.Ordinal)).ToList())
            {
                ClusterNote note = JsonSerializer.Deserialize(Files[notePath].Bytes, NoteJson.Default.ClusterNote)! with { Bytes = encrypted.Length };
                Files[notePath] = (JsonSerializer.SerializeToUtf8Bytes(note, NoteJson.Default.ClusterNote), Files[notePath].ChangedAt);
            }
        }
    }

    public void MoveAway(Func<string, bool> isMoved)
    {
        foreach (string path in Files.Keys.Where(isMoved).ToList())
        {
            _away[path] = Files[path];
            Files.Remove(path);
        }
    }

    public void BringBack()
    {
        foreach (string path in _away.Keys)
        {
            Files[path] = _away[path];
        }

        _away.Clear();
    }

    public void Delete(string path)
    {
        if (Files.ContainsKey(path))
        {
            OnDeleting?.Invoke(path);
            Files.Remove(path);
            Deletions++;
        }
    }

    public void Cut(string path) => Files[path] = (Files[path].Bytes[..(Files[path].Bytes.Length / 2)], Files[path].ChangedAt);
}

/// <summary>A folder of the bucket.</summary>
/// <param name="travel">Waits up to so many milliseconds for the network; null for the operator, whose commands take no simulated time.</param>
internal sealed class SimulatedPlace(Bucket bucket, TimeProvider time, Func<int, Task>? travel, string folder = "") : IBackupPlace
{
    private const int MaxTravelMs = 30;

    public string Address => $"s3://backups/{folder}".TrimEnd('/');

    public bool RepeatsReads => true;

    public string AddressOf(string name) => $"{Address}/{name}";

    public IBackupPlace Inner(string name) => new SimulatedPlace(bucket, time, travel, $"{folder}{name}/");

    public async Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        await CallAsync();
        return [.. bucket.Files
            .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal) && file.Key.IndexOf('/', folder.Length) < 0)
            .Where(file => travel is null || !bucket.IsUnlisted(file.Key))
            .Select(file => new StoredFile(file.Key[folder.Length..], file.Value.Bytes.Length, file.Value.ChangedAt))];
    }

    public async Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        using var stored = new MemoryStream();
        await foreach (ReadOnlyMemory<byte> part in content.WithCancellation(cancellation))
        {
            stored.Write(part.Span);
        }

        await bucket.Plant.PublishAsync(this, name, UploadAsync, check, cancellation);

        async Task UploadAsync()
        {
            await CallAsync(bucket.MaxUploadMs);
            bucket.Files[folder + name] = (stored.ToArray(), time.GetUtcNow());
            if (bucket.LosesAnswer())
            {
                throw new IOException("the answer to the upload is lost");
            }
        }
    }

    public async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        await CallAsync(bucket.MaxDownloadMs);
        if (travel is not null && bucket.LosesAnswer())
        {
            throw new IOException("the download breaks off");
        }

        return bucket.Files.TryGetValue(folder + name, out (byte[] Bytes, DateTimeOffset ChangedAt) file)
            ? new MemoryStream(file.Bytes, writable: false)
            : throw new FileNotFoundException($"{AddressOf(name)} does not exist");
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => DeleteAllAsync([name], cancellation);

    public async Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        await CallAsync();
        foreach (string name in names)
        {
            bucket.Delete(folder + name);
        }
    }

    public Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation) => CallAsync();

    private async Task CallAsync(int maxExtraMs = 0)
    {
        if (travel is not null)
        {
            await travel(MaxTravelMs + maxExtraMs);
            if (bucket.IsDown)
            {
                throw new IOException("the bucket does not answer");
            }
        }
    }
}
