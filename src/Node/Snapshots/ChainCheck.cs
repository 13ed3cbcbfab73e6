using System.Security.Cryptography;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Snapshots;

/// <summary>Reads the files of continuous backups for <c>snapshot list</c>, since a name does not show that its file is damaged.</summary>
/// <param name="maxTime">Files that are not read within this time count by their names, and the list says so.</param>
internal sealed class ChainCheck(ChainStore store, BackupKey? key, TimeSpan maxTime)
{
    private const int MaxNamedFiles = 10;
    private const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>Whether the key has decrypted a file of the current chain.</summary>
    private bool _isKeyProven;

    public async Task<string> DescribeAsync(IReadOnlyList<BackupChain> chains, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(maxTime);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        List<string> lines = [];
        foreach (BackupChain chain in chains)
        {
            lines.AddRange(await DescribeAsync(chain, deadline.Token));
            cancellation.ThrowIfCancellationRequested();
        }

        return string.Join('\n', lines);
    }

    private async Task<List<string>> DescribeAsync(BackupChain chain, CancellationToken deadline)
    {
        if (chain.Last.IsEncrypted && key is null)
        {
            return [RestorePlanner.Describe(chain, chain.Periods), "  not checked for damage: give the key with --key-file"];
        }

        _isKeyProven = false;
        ChainFile[] files = [.. chain.Files];
        Dictionary<ChainFile, string> problems = [];
        int checkedCount = 0;
        try
        {
            for (; checkedCount < files.Length; checkedCount++)
            {
                deadline.ThrowIfCancellationRequested();
                if (await FindProblemAsync(files[checkedCount], deadline) is { } problem)
                {
                    problems[files[checkedCount]] = problem;
                }
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The last line reports the rest.
        }

        // Each chain of a place may have another key.
        if (chain.Last.IsEncrypted && !_isKeyProven && problems.Count > 0)
        {
            return [RestorePlanner.Describe(chain, chain.Periods), $"  not checked for damage: {problems.Values.First()}"];
        }

        List<string> lines = [RestorePlanner.Describe(chain, chain.PeriodsWithout(problems.ContainsKey))];
        lines.AddRange(problems.Values.Take(MaxNamedFiles).Select(static problem => $"  left out: {problem}"));
        if (problems.Count > 0)
        {
            lines.Add($"  files left out: {problems.Count}. Replace damaged ones or move them away, or a restore may still choose them");
        }

        if (checkedCount < files.Length)
        {
            lines.Add($"  not checked for damage within {maxTime.TotalSeconds:0} s: {files.Length - checkedCount} of {files.Length} files");
        }

        return lines;
    }

    private async Task<string?> FindProblemAsync(ChainFile file, CancellationToken cancellation)
    {
        BackupKey? fileKey = file.IsEncrypted ? key : null;
        try
        {
            PieceHeader? header = null;
            await foreach (PieceFrame frame in store.ReadAsync(file, fileKey, cancellation))
            {
                header ??= PieceHeader.Parser.ParseFrom(frame.Message.Span);
                _isKeyProven = true;
            }

            return file.Backup is { } name && !await HasHashAsync(name, header!.BackupSha256.ToByteArray(), fileKey, cancellation)
                ? $"{store.Place.AddressOf(name)} is damaged, or is not the full backup that the changes continue."
                : null;
        }
        catch (FileNotFoundException)
        {
            // A running cluster has merged or pruned the file since it was listed.
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            cancellation.ThrowIfCancellationRequested();
            return error.Message;
        }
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
