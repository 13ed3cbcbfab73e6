using System.Text;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Writes;

public sealed class NoteHeaderTests
{
    [Theory]
    [InlineData("银行 é 👩‍💻", "银行 é 👩‍💻")]
    [InlineData("%E9%93%b6行%20", "银行")]
    [InlineData("a+b 50% more, %4 and 100%", "a+b 50% more, %4 and 100%")]
    [InlineData("%2541", "%41")]
    [InlineData("", "")]
    public void All_apis_read_a_note_alike(string sent, string note) =>
        Assert.All(Read(sent), origin => Assert.Equal(note, origin.NoteRefusal?.Message ?? origin.Note));

    [Theory]
    [InlineData("a\tb", "control")]
    [InlineData("a%0Ab", "control")]
    [InlineData("a%C2%85b", "control")]
    [InlineData("a%E2%80%A8b", "control")]
    [InlineData("a%E2%80%AEb", "control")]
    [InlineData("100%bad", "%25")]
    public void A_bad_note_has_a_refusal_with_its_cause(string sent, string cause) =>
        Assert.All(Read(sent), origin => Assert.Contains(cause, origin.NoteRefusal?.Message, StringComparison.Ordinal));

    [Fact]
    public void The_limit_counts_decoded_bytes()
    {
        string longest = Uri.EscapeDataString(new string('银', 85) + "x");
        Assert.All(Read(longest), origin => Assert.Equal(86, origin.Note.Length));
        Assert.All(Read(longest + "x"), origin => Assert.Contains("257 bytes", origin.NoteRefusal?.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("%61", true)]
    [InlineData("b", false)]
    public void Two_notes_must_be_equal(string second, bool isValid)
    {
        HeaderDictionary headers = new() { ["Etcd-Note"] = "a", ["Grpc-Metadata-Etcd-Note"] = second };
        Assert.Equal(isValid, NoteHeader.AddFromHttp(null, headers)!.NoteRefusal is null);
    }

    [Fact]
    public void A_call_without_a_note_keeps_the_origin_of_its_connection() =>
        Assert.Same(CallOrigin.Server, NoteHeader.AddFromGrpc(CallOrigin.Server, new HeaderDictionary()));

    private static CallOrigin[] Read(string sent) =>
    [
        NoteHeader.AddFromHttp(null, new HeaderDictionary { ["Etcd-Note"] = sent })!,
        NoteHeader.AddFromHttp(null, new HeaderDictionary { ["Grpc-Metadata-Etcd-Note"] = sent })!,
        NoteHeader.AddFromGrpc(null, new HeaderDictionary { ["etcd-note"] = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(sent)) })!,
    ];
}
