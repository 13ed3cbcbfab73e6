using System.Globalization;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers;

/// <summary>The last field of a hello for raft messages.</summary>
/// <param name="Index">The <see cref="UrlClaim.Index"/> of the sender's URLs.</param>
/// <param name="DialedChecksum">Stands for the URL that the sender has dialed; empty if it is unknown.</param>
internal readonly record struct HelloUrls(ulong Index, string DialedChecksum)
{
    public static HelloUrls None => new(0, "");

    public string Text => this == None ? "" : string.Create(CultureInfo.InvariantCulture, $"{Index} {DialedChecksum}");

    public static HelloUrls Of(ulong index, Uri dialed) => new(index, ChecksumOf(dialed));

    public static HelloUrls Parse(string text) =>
        text.Split(' ') is [{ } number, { } checksum, ..] && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            ? new HelloUrls(index, checksum)
            : None;

    /// <summary>True also if the hello does not say which URL was dialed.</summary>
    public bool MayHaveDialed(IEnumerable<Uri> urls) => DialedChecksum.Length == 0 || urls.Select(ChecksumOf).Contains(DialedChecksum);

    private static string ChecksumOf(Uri url) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes($"{url.Scheme}://{url.IdnHost}:{url.Port}")):x8}";
}
