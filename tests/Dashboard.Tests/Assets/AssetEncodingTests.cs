using System.IO.Compression;
using WebEtcd.Dashboard.Assets;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Assets;

public sealed class AssetEncodingTests
{
    private static readonly Asset Styles = new AssetStore().All.Single(asset => asset.Path == "css/page.css");

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("gzip, deflate", "gzip")]
    [InlineData("gzip, deflate, br, zstd", "br")]
    [InlineData("br;q=0, GZIP", "gzip")]
    [InlineData("gzip;q=0", null)]
    [InlineData("deflate", null)]
    [InlineData("", null)]
    public async Task A_file_is_sent_in_an_encoding_that_the_browser_accepts(string accepted, string? encoding)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using PageHost host = await PageHost.StartAsync();
        using HttpRequestMessage request = new(HttpMethod.Get, Styles.Path);
        request.Headers.TryAddWithoutValidation("Accept-Encoding", accepted);
        using HttpResponseMessage response = await host.Client.SendAsync(request, cancellation);

        Assert.Equal(encoding, response.Content.Headers.ContentEncoding.SingleOrDefault());
        Assert.Contains("Accept-Encoding", response.Headers.Vary);
        Assert.Equal(encoding is not null, response.Content.Headers.ContentLength < Styles.Content.Length / 2);
        Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        await using Stream decoded = encoding switch
        {
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            _ => body,
        };
        using MemoryStream content = new();
        await decoded.CopyToAsync(content, cancellation);
        Assert.Equal(Styles.Content, content.ToArray());
    }
}
