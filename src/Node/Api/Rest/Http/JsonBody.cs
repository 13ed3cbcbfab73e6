using WebEtcd.Logic.Files;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>Decodes the JSON bodies of all routes alike, and like imported files.</summary>
internal static class JsonBody
{
    /// <param name="code">The route's code for an invalid body.</param>
    /// <exception cref="ProblemException">The body has another encoding.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string code) => TextFile.ToUtf8(body) ?? throw new ProblemException(
        400, code, $"The body {TextFile.EncodingAdvice} (in PowerShell, send it with -ContentType 'application/json; charset=utf-8').");
}
