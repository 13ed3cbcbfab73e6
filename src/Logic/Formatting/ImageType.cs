namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Recognizes images by their first bytes. Only raster formats: SVG can contain scripts and links, so it is shown as text.
/// </summary>
internal static class ImageType
{
    /// <summary>Returns the media type; null if the value is not an image in a known format.</summary>
    public static string? Of(ReadOnlySpan<byte> value) =>
        value.StartsWith((ReadOnlySpan<byte>)[0x89, (byte)'P', (byte)'N', (byte)'G', 0x0d, 0x0a, 0x1a, 0x0a]) ? "image/png"
        : value.StartsWith((ReadOnlySpan<byte>)[0xff, 0xd8, 0xff]) ? "image/jpeg"
        : value.StartsWith("GIF87a"u8) || value.StartsWith("GIF89a"u8) ? "image/gif"
        : value.Length > 12 && value.StartsWith("RIFF"u8) && value[8..].StartsWith("WEBP"u8) ? "image/webp"
        : null;
}
