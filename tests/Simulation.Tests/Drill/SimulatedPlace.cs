using WebEtcd.Node.Backups;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The bucket that all pods share.</summary>
internal sealed class Bucket
{
    public SortedDictionary<string, (byte[] Bytes, DateTimeOffset ChangedAt)> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the calls of members fail.</summary>
    public bool IsDown { get; set; }

    public int Deletions { get; set; }

    public void Cut(string path) => Files[path] = (Files[path].Bytes[..(Files[path].Bytes.Length / 2)], Files[path].ChangedAt);
}

/// <summary>A folder of the bucket.</summary>
/// <param name="travel">Waits for the network; null for the operator, whose commands take no simulated time.</param>
internal sealed class SimulatedPlace(Bucket bucket, TimeProvider time, Func<Task>? travel, string folder = "") : IBackupPlace
{
    public string Address => $"s3://backups/{folder}".TrimEnd('/');

    public string AddressOf(string name) => $"{Address}/{name}";

    public IBackupPlace Inner(string name) => new SimulatedPlace(bucket, time, travel, $"{folder}{name}/");

    public async Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        await CallAsync();
        return [.. bucket.Files
            .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal) && file.Key.IndexOf('/', folder.Length) < 0)
            .Select(file => new StoredFile(file.Key[folder.Length..], file.Value.Bytes.Length, file.Value.ChangedAt))];
    }

    public async Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        using var stored = new MemoryStream();
        await foreach (ReadOnlyMemory<byte> part in content.WithCancellation(cancellation))
        {
            stored.Write(part.Span);
        }

        await CallAsync();
        byte[] bytes = stored.ToArray();
        if (check is not null)
        {
            await check(new MemoryStream(bytes, writable: false));
        }

        bucket.Files[folder + name] = (bytes, time.GetUtcNow());

        // The file is stored, but the answer may be lost.
        await CallAsync();
    }

    public async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        await CallAsync();
        return bucket.Files.TryGetValue(folder + name, out (byte[] Bytes, DateTimeOffset ChangedAt) file)
            ? new MemoryStream(file.Bytes, writable: false)
            : throw new FileNotFoundException($"{AddressOf(name)} does not exist");
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => DeleteAllAsync([name], cancellation);

    public async Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        await CallAsync();
        bucket.Deletions += names.Count(name => bucket.Files.Remove(folder + name));
    }

    public Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation) => CallAsync();

    private async Task CallAsync()
    {
        if (travel is not null)
        {
            await travel();
            if (bucket.IsDown)
            {
                throw new IOException("the bucket does not answer");
            }
        }
    }
}
