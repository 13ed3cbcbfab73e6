using System.Text;
using WebEtcd.Logic.Files;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>The expected values are those that Java's Properties.load reads.</summary>
public sealed class PropertiesKeysTests
{
    [Theory]
    [InlineData(@"url=jdbc\:postgresql\://db\:5432/shop", "url", "jdbc:postgresql://db:5432/shop")]
    [InlineData(@"a=Gr\u00FC\u00dfe \uD83D\uDE00", "a", "Grüße 😀")]
    [InlineData(@"a=D\:\\exports\\", "a", @"D:\exports\")]
    [InlineData(@"a=C:\data\temp", "a", "C:data\temp")]
    [InlineData("a=ticket #42 ! now", "a", "ticket #42 ! now")]
    [InlineData("a=\"quoted\" ", "a", "\"quoted\" ")]
    [InlineData("a=one \\\n    two\\\n# three", "a", "one two# three")]
    [InlineData("a=one\\\n\n# comment \\\n! too", "a", "one")]
    [InlineData("a=one\\", "a", "one")]
    [InlineData("a=\\u00\\\n  FC", "a", "ü")]
    [InlineData("\t a \f: = b", "a", "= b")]
    [InlineData("a b c", "a", "b c")]
    [InlineData("a=", "a", "")]
    [InlineData(@"a\ b\=c\:d=\ e", "a b=c:d", " e")]
    [InlineData("export a=b", "export", "a=b")]
    [InlineData("{a}=b", "{a}", "b")]
    [InlineData("a=!!binary /w==", "a", "!!binary /w==")]
    public void An_entry_is_read_as_Java_reads_it(string text, string name, string value)
    {
        NamedValue read = Assert.Single(Read("app.properties", text).Values);

        Assert.Equal((name, value), (Encoding.UTF8.GetString(read.Name), Encoding.UTF8.GetString(read.Value)));
    }

    [Theory]
    [InlineData("APP.PROPERTIES")]
    [InlineData("app.env.properties")]
    [InlineData("app.properties.bak")]
    [InlineData("app.properties (1).txt")]
    public void Other_names_of_such_a_file_are_recognized(string name) =>
        Assert.Equal("b #c"u8, Assert.Single(Read(name, "a=b #c").Values).Value);

    [Theory]
    [InlineData("# one\nhome=C:\\users", "Line 2 has \\u without four hexadecimal digits")]
    [InlineData("a=\\u00", "Line 1 has \\u without four hexadecimal digits")]
    [InlineData("a=\\uD83D!", "only half of a character")]
    [InlineData("a=b\\\nc\n=d", "Line 3 has a value, but no name")]
    public void A_malformed_entry_is_refused_with_its_line(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => Read("a.properties", text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Random_text_is_read_or_refused()
    {
        const string Characters = "\\\\\\u0aF=: \t\n\n#!é";
        int read = 0;
        for (int seed = 0; seed < 2000; seed++)
        {
            Random random = new(seed);
            string text = "k" + random.GetString(Characters, random.Next(1, 16));
            Exception? error = Record.Exception(() => read += Read("a.properties", text).Values.Count);
            Assert.True(error is null or InvalidDataException, $"seed {seed}: {error}");
        }

        Assert.InRange(read, 1000, int.MaxValue);
    }

    private static KeyFile Read(string name, string text) => KeyFiles.Read(name, Encoding.UTF8.GetBytes(text));
}
