using WebEtcd.Node.Backups;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Reading an encrypted backup returns the original content or an error.</summary>
public sealed class BackupEncryptionTests
{
    private const int Seed = 20_260_131;
    private const int Header = 44;
    private const int Chunk = 64 * 1024;
    private const int Sealed = Chunk + 16;
    private const int Changes = 200;
    private static readonly BackupKey Key = KeyOf("the secret of these tests, long enough");

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Chunk - 1)]
    [InlineData(Chunk)]
    [InlineData(Chunk + 1)]
    [InlineData(3 * Chunk)]
    public async Task Decryption_restores_the_content(int length)
    {
        byte[] content = Content(length);
        byte[] stored = await EncryptAsync(content, Key);
        Assert.Equal(content, await ReadAsync(stored, Key));
        Assert.True(length < 100 || stored.AsSpan().IndexOf(content.AsSpan(0, 100)) < 0, "the content can be read in the file");
    }

    [Fact]
    public async Task Every_change_of_the_file_is_detected()
    {
        byte[] stored = await EncryptAsync(Content((3 * Chunk) + 1000), Key);
        Random random = new(Seed);
        for (int i = 0; i < Changes; i++)
        {
            // The salt makes the key, which takes time: a change there is tried once, below.
            int at = random.Next(Header, stored.Length);
            byte[] changed = [.. stored];
            changed[at] ^= (byte)(1 << random.Next(8));
            await RefusedAsync(changed, $"bit changed in byte {at}");
            await RefusedAsync(stored[..at], $"cut to {at} bytes");
        }

        byte[] Part(int n) => stored[(Header + (n * Sealed))..(Header + ((n + 1) * Sealed))];
        byte[] header = stored[..Header];
        byte[] last = stored[(Header + (3 * Sealed))..];
        await RefusedAsync([.. header, .. Part(1), .. Part(0), .. Part(2), .. last], "swapped chunks");
        await RefusedAsync([.. header, .. Part(0), .. Part(2), .. last], "a missing chunk");
        await RefusedAsync([.. header, .. Part(0), .. Part(0), .. Part(1), .. Part(2), .. last], "a repeated chunk");
        await RefusedAsync(stored[..(Header + (3 * Sealed))], "the last chunk missing");
        await RefusedAsync(stored[..(Header + Sealed)], "only the first chunk");
        await RefusedAsync(header, "only the header");
        await RefusedAsync([.. stored, 0], "a byte more");
        byte[] other = await EncryptAsync(Content((3 * Chunk) + 1000), Key);
        await RefusedAsync([.. header, .. other[Header..(Header + Sealed)], .. stored[(Header + Sealed)..]], "a chunk of another backup");
        await RefusedAsync([.. other[..Header], .. stored[Header..]], "the header of another backup");
        byte[] later = [.. stored];
        later[8] = byte.MaxValue;
        Assert.Contains("by a later release", await RefusedAsync(later, "another version"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_missing_wrong_or_needless_key_is_an_error()
    {
        byte[] stored = await EncryptAsync(Content(1000), Key);
        Assert.Contains(
            "the encryption key is wrong",
            await RefusedAsync(stored, "another key", KeyOf("another secret, which is long enough too")),
            StringComparison.Ordinal);
        Assert.Contains("give its key with --key-file", (await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(stored, null))).Message, StringComparison.Ordinal);
        Assert.Contains("is not encrypted", (await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(Content(1000), Key))).Message, StringComparison.Ordinal);
        Assert.Equal(Content(200_000), await ReadAsync(Content(200_000), null));
    }

    private static BackupKey KeyOf(string secret)
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, secret);
            return BackupKey.Read(file);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static byte[] Content(int length)
    {
        byte[] content = new byte[length];
        new Random(length).NextBytes(content);
        return content;
    }

    private static async Task<byte[]> EncryptAsync(byte[] content, BackupKey key) => await JoinAsync(BackupEncryption.EncryptAsync(PartsAsync(content), key));

    private static async Task<byte[]> ReadAsync(byte[] stored, BackupKey? key)
    {
        using MemoryStream file = new(stored);
        return await JoinAsync(new StoredBackup("backup", key).ReadAsync(file));
    }

    private static async Task<string> RefusedAsync(byte[] stored, string change, BackupKey? key = null)
    {
        try
        {
            await ReadAsync(stored, key ?? Key);
        }
        catch (IOException error)
        {
            return error.Message;
        }

        Assert.Fail($"accepted with {change}");
        return "";
    }

    /// <summary>In parts that do not match the chunk size.</summary>
    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> PartsAsync(byte[] content)
    {
        await Task.Yield();
        foreach (byte[] part in content.Chunk(30_000))
        {
            yield return part;
        }
    }

    private static async Task<byte[]> JoinAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> parts)
    {
        using MemoryStream all = new();
        await foreach (ReadOnlyMemory<byte> part in parts)
        {
            all.Write(part.Span);
        }

        return all.ToArray();
    }
}
