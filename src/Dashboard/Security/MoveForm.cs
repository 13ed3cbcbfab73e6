using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.WebUtilities;

namespace WebEtcd.Dashboard.Security;

/// <summary>The form of a page that moves here. The framework's reader would take four times its size, and write its files to the disk.</summary>
/// <param name="Page">The unsaved text as UTF-8. It reads from the body of the request.</param>
internal sealed record MoveForm(string To, string Ticket, Stream Page)
{
    /// <summary>The most text that a page sends has 4 million characters, of up to 3 bytes each.</summary>
    public const int MaxBytes = 16 << 20;

    public const int MaxFields = 8;

    /// <summary>The limit of RFC 2046.</summary>
    private const int MaxBoundaryCharacters = 70;

    /// <summary>Returns null if the body is no multipart form with at most <see cref="MaxFields"/> fields.</summary>
    public static async Task<MoveForm?> ReadAsync(HttpRequest request)
    {
        string boundary = request.GetMultipartBoundary();
        if (!request.HasFormContentType || boundary.Length is 0 or > MaxBoundaryCharacters)
        {
            return null;
        }

        // A field is read after the reader has passed it. A node has buffered the body already.
        request.EnableBuffering();
        MultipartReader reader = new(boundary, request.Body);
        List<MultipartSection> sections = [];
        while (await reader.ReadNextSectionAsync(request.HttpContext.RequestAborted) is { } section)
        {
            if (sections.Count == MaxFields)
            {
                return null;
            }

            sections.Add(section);
        }

        return new MoveForm(await ReadShortAsync(Field("to")), await ReadShortAsync(Field("ticket")), Field("page"));

        Stream Field(string name)
        {
            Stream field = sections.Find(section => section.AsFormDataSection()?.Name == name)?.Body ?? Stream.Null;
            field.Position = 0;
            return field;
        }
    }

    /// <summary>A longer text is neither an address nor a ticket, so it counts as empty.</summary>
    private static async Task<string> ReadShortAsync(Stream field)
    {
        using StreamReader text = new(field);
        return field.Length > ReturnAddress.MostCharactersOfMove ? "" : await text.ReadToEndAsync();
    }
}
