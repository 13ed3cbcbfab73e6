using System.Text;
using WebEtcd.Node.Backups;

namespace WebEtcd.Node.Tests.Backups;

public sealed class BackupKeyTests : IDisposable
{
    private const string Secret = "0123456789abcdef0123456789abcdef";
    private static readonly byte[] Salt = new byte[32];
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Whitespace_and_byte_order_mark_around_the_secret_are_ignored()
    {
        byte[] expected = Read(Encoding.UTF8.GetBytes(Secret)).Derive(Salt);
        Assert.Equal(expected, Read(Encoding.UTF8.GetBytes(Secret + "\n")).Derive(Salt));
        Assert.Equal(expected, Read([.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Secret + "\r\n")]).Derive(Salt));
        Assert.Equal(expected, Read([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Secret + "\r\n")]).Derive(Salt));
        Assert.NotEqual(expected, Read(Encoding.UTF8.GetBytes(Secret + "0")).Derive(Salt));
    }

    [Fact]
    public void A_weak_secret_is_rejected()
    {
        Assert.Contains("is empty", Refusal("\r\n"u8.ToArray()), StringComparison.Ordinal);
        Assert.Contains("at least 32 characters", Refusal(Encoding.UTF8.GetBytes(Secret[1..] + "\n")), StringComparison.Ordinal);
        Assert.Contains("must contain text", Refusal([.. Enumerable.Range(0, 64).Select(i => (byte)(i * 41))]), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret[1..], Refusal(Encoding.UTF8.GetBytes(Secret[1..])), StringComparison.Ordinal);
    }

    private BackupKey Read(byte[] content)
    {
        File.WriteAllBytes(_file, content);
        return BackupKey.Read(_file);
    }

    private string Refusal(byte[] content) => Assert.ThrowsAny<IOException>(() => Read(content)).Message;
}
