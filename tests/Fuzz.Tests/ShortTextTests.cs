using System.Text;
using WebEtcd.Fuzz.Tests.Targets;
using WebEtcd.Logic.Files;

namespace WebEtcd.Fuzz.Tests;

/// <summary>All short names and values of punctuation and white space survive an export and its import. Mutation finds these only by chance.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class ShortTextTests
{
    private const string Punctuation = "a!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~ \t\n\r\u0085\u00A0";

    /// <summary>The characters whose meaning depends on several others.</summary>
    private const string Layout = "a*:# \t\n";

    private static readonly byte[][] Texts = [.. Of(Punctuation, 3).Union(Of(Layout, 5)).Select(Encoding.UTF8.GetBytes)];

    public static TheoryData<KeyFileFormat> Formats => [.. Enum.GetValues<KeyFileFormat>()];

    /// <summary>The start of a file decides its format, which a zip has in its header.</summary>
    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    public void Each_text_is_the_only_name_and_value_of_a_file(KeyFileFormat format)
    {
        foreach (byte[] text in Texts)
        {
            FileTargets.RoundTrip(format, [new NamedValue(text, text)]);
        }
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public void Each_text_is_the_first_name_of_a_folder_a_later_name_and_a_value(KeyFileFormat format)
    {
        foreach (byte[][] texts in Texts.Chunk(2000))
        {
            FileTargets.RoundTrip(format, FileTargets.InKeyOrder(texts.SelectMany((text, number) => new NamedValue[]
            {
                new([.. Encoding.UTF8.GetBytes($"first{number}/"), .. text], text),
                new([.. "later/"u8, .. text], [(byte)'1']),
            })));
        }
    }

    private static IEnumerable<string> Of(string characters, int maxLength) =>
        maxLength == 0 ? [""] : Of(characters, maxLength - 1).SelectMany(text => characters.Select(character => text + character)).Append("");
}
