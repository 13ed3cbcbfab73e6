using System.Security.Cryptography;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Snapshots;

/// <param name="IsRestorable">Whether any moment of any chain can be restored. Files that were not checked count by their names.</param>
internal sealed record ChainReport(string Text, bool IsRestorable);

/// <summary>Reads the files of continuous backups for <c>snapshot list</c>, since a name does not show that its file is damaged.</summary>
/// <param name="maxTime">Files that are not read within this time count by their names, and the list says so.</param>
internal sealed class ChainCheck(ChainStore store, BackupKey? key, TimeSpan maxTime)
{
    private const int MaxNamedFiles = 10;
    private const int MaxListings = 3;
    private const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>The problem of each file that was read; null if it is intact. A later listing does not read these files again.</summary>
    private readonly Dictionary<ChainFile, string?> _results = [];

    /// <summary>The chains of which the key has decrypted a file.</summary>
    private readonly HashSet<ulong> _decryptedChains = [];

    /// <summary>Whether a file of the current listing does not exist.</summary>
    private bool _isFileMissing;

    /// <param name="listAsync">Called again if a listed file is missing, since a running cluster may have merged it into a new one.</param>
    public async Task<ChainReport> RunAsync(Func<Task<IReadOnlyList<BackupChain>>> listAsync, CancellationToken cancellation)
    {
        IReadOnlyList<BackupChain> chains = await listAsync();
        using var timeout = new CancellationTokenSource(maxTime);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        for (int listing = 1; ; listing++)
        {
            _isFileMissing = false;
            List<ChainReport> reports = [];
            foreach (BackupChain chain in chains)
            {
                reports.Add(await CheckAsync(chain, deadline.Token));
                cancellation.ThrowIfCancellationRequested();
            }

            if (!_isFileMissing || listing == MaxListings)
            {
                string text = string.Join('\n', reports.Select(static report => report.Text));
                return new ChainReport(text, reports.Exists(static report => report.IsRestorable));
            }

            chains = await listAsync();
        }
    }

    private async Task<ChainReport> CheckAsync(BackupChain chain, CancellationToken deadline)
    {
        string byNames = RestorePlanner.Describe(chain, chain.Periods);
        if (chain.Last.IsEncrypted && key is null)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: give the key with --key-file", chain.Periods.Count > 0);
        }

        ChainFile[] files = [.. chain.Files];
        Dictionary<ChainFile, string> problems = [];
        int uncheckedCount = 0;
        foreach (ChainFile file in files)
        {
            if (deadline.IsCancellationRequested && !_results.ContainsKey(file))
            {
                uncheckedCount++;
                continue;
            }

            try
            {
                if (await FindProblemAsync(file, deadline) is { } problem)
                {
                    problems[file] = problem;
                }
            }
            catch (OperationCanceledException) when (deadline.IsCancellationRequested)
            {
                uncheckedCount++;
            }
        }

        // Each chain of a place may have another key.
        if (chain.Last.IsEncrypted && !_decryptedChains.Contains(chain.Id) && problems.Count > 0)
        {
            return new ChainReport($"{byNames}\n  not checked for damage: {problems.Values.First()}", IsRestorable: false);
        }

        IReadOnlyList<CoveredPeriod> periods = chain.PeriodsWithout(problems.ContainsKey);
        List<string> lines = [RestorePlanner.Describe(chain, periods)];
        lines.AddRange(problems.Values.Take(MaxNamedFiles).Select(static problem => $"  left out: {problem}"));
        if (problems.Count > 0)
        {
            lines.Add($"  files left out: {problems.Count}. Replace damaged ones or move them away, or a restore may still choose them");
        }

        if (uncheckedCount > 0)
        {
            lines.Add($"  not checked for damage within {maxTime.TotalSeconds:0} s: {uncheckedCount} of {files.Length} files");
        }

        return new ChainReport(string.Join('\n', lines), periods.Count > 0);
    }

    private async Task<string?> FindProblemAsync(ChainFile file, CancellationToken cancellation)
    {
        if (_results.TryGetValue(file, out string? problem))
        {
            return problem;
        }

        try
        {
            problem = await ReadAsync(file, cancellation);
        }
        catch (FileNotFoundException error)
        {
            _isFileMissing = true;
            return error.Message;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            cancellation.ThrowIfCancellationRequested();
            problem = error.Message;
        }

        _results[file] = problem;
        return problem;
    }

    /// <summary>Reads a file, and for a base also its full backup. Returns a problem of that backup, or null.</summary>
    private async Task<string?> ReadAsync(ChainFile file, CancellationToken cancellation)
    {
        BackupKey? fileKey = file.IsEncrypted ? key : null;
        PieceHeader? header = null;
        await foreach (PieceFrame frame in store.ReadAsync(file, fileKey, cancellation))
        {
            header ??= PieceHeader.Parser.ParseFrom(frame.Message.Span);
            _decryptedChains.Add(file.Chain);
        }

        return file.Backup is { } name && !await HasHashAsync(name, header!.BackupSha256.ToByteArray(), fileKey, cancellation)
            ? $"{store.Place.AddressOf(name)} is damaged, or is not the full backup that the changes continue."
            : null;
    }

    /// <summary>Whether a full backup has this hash, and ends with it. Needs no temporary copy.</summary>
    private async Task<bool> HasHashAsync(string name, byte[] expected, BackupKey? fileKey, CancellationToken cancellation)
    {
        await using Stream stored = await store.Place.OpenAsync(name, cancellation);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[HashBytes + BackupCipher.ChunkBytes];
        int heldBytes = 0;
        await foreach (ReadOnlyMemory<byte> part in new StoredBackup(store.Place.AddressOf(name), fileKey).ReadAsync(stored, cancellation))
        {
            // The last bytes so far may be the hash, so they are held back.
            part.CopyTo(buffer.AsMemory(heldBytes));
            int hashedBytes = Math.Max(0, heldBytes + part.Length - HashBytes);
            hash.AppendData(buffer, 0, hashedBytes);
            heldBytes += part.Length - hashedBytes;
            buffer.AsSpan(hashedBytes, heldBytes).CopyTo(buffer);
        }

        return buffer.AsSpan(0, heldBytes).SequenceEqual(expected) && hash.GetHashAndReset().AsSpan().SequenceEqual(expected);
    }
}
