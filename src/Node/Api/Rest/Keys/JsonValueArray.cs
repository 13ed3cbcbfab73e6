using System.Buffers;
using System.Globalization;
using System.Text.Unicode;
using WebEtcd.Logic.Formatting;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>The JSON values of a list as one array, for readers such as Prometheus' HTTP service discovery.</summary>
internal static class JsonValueArray
{
    public const string Parameter = "jsonValues";
    public const int MaxKeys = 10_000;

    private static readonly string[] OtherParameters = ["delimiter", "limit", "cursor", "keysOnly"];

    /// <exception cref="ProblemException">The query also asks for pages, folders or names.</exception>
    public static bool IsAsked(QueryParameters query) => query.GetFlag(Parameter) && (Array.Find(OtherParameters, query.Has) is { } other
        ? throw QueryParameters.Invalid(other, $"cannot be combined with '{Parameter}', which returns all values at once")
        : true);

    /// <exception cref="ProblemException">The page is not the whole list. Its reader would take the missing values for deleted ones.</exception>
    public static async Task SendAsync(HttpContext http, KeyPage page)
    {
        if (page.Next is not null)
        {
            throw new ProblemException(
                429,
                "too_much",
                $"'{Parameter}' reads at most {Units.Count(MaxKeys)} keys and {Units.Bytes(FlatPages.PageBytes)}. Ask for each subfolder instead.");
        }

        ArrayBufferWriter<byte> array = new(page.Keys.Sum(static kv => kv.Value.Length + 1) + "[]\n".Length);
        array.Write("["u8);
        int taken = 0;
        foreach (KeyValue kv in page.Keys)
        {
            ReadOnlySpan<byte> value = TextMarks.Strip(kv.Value.Memory).Span;
            if (Utf8.IsValid(value) && CommentedJson.IsValid(value, allowsComments: false))
            {
                array.Write(taken++ == 0 ? [] : ","u8);
                array.Write(value);
            }
        }

        array.Write("]\n"u8);
        http.Response.Headers[RestHeader.OtherValues.Name] = (page.Keys.Count - taken).ToString(CultureInfo.InvariantCulture);
        await JsonResponse.SendAsync(http, StatusCodes.Status200OK, array.WrittenMemory, contentType: null);
    }
}
