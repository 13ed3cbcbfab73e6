using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Folders;

/// <summary>Which files of a real git checkout become keys. Each script begins in a repository whose directory d has the file a.</summary>
public sealed class CheckoutTests
{
    private const string Start = """
        export GIT_CONFIG_GLOBAL=$PWD/gitconfig GIT_CONFIG_NOSYSTEM=1 top=$PWD
        git config --global user.name a && git config --global user.email a@example.org && git config --global protocol.file.allow always
        trap '[ $? -eq 0 ] || cat "$top/printed"' EXIT
        exits() { code=$1; shift; echo "webetcd $*"; webetcd "$@" > "$top/printed" 2>&1; [ $? = $code ] || exit 1; }
        says() { grep --quiet --fixed-strings -- "$1" "$top/printed" || { echo "missing: $1"; exit 1; }; }
        refused() { exits 3 diff "${2:-d}" f; says "$1"; }
        gives() {
          exits 1 diff "${2:-d}" f
          [ "$(sed -n 's|^create f/||p' "$top/printed" | paste -s -d ,)" = "$1" ] || { echo "expected: $1"; exit 1; }
        }
        commit() { git add --all && git commit --quiet -m change || exit 1; }
        webetcd > server.log 2>&1 &
        git init --quiet origin && cd origin && mkdir d && echo 1 > d/a && commit
        healthy 2379

        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    [Fact]
    public Task Git_decides_which_files_count() => RunAsync(
        """
        printf '*.local\n/out/\n' > .gitignore
        echo 1 > d/gone && echo 1 > d/replaced && echo 1 > d/forced.local && git add --force d && commit
        rm d/gone d/replaced && mkdir d/replaced d/empty && echo 1 > d/replaced/b && echo 1 > d/own.local && ln -s a d/link.local
        git init --quiet d/inner && echo 1 > d/inner/c && git -C d/inner add c
        all='a,forced.local,inner/c (untracked),replaced/b (untracked)'
        gives "$all"

        # The same holds through a link, in a hook of git, and beside a program with git's name.
        ln -s origin/d ../link && printf '#!/bin/sh\n' > git && chmod +x git
        GIT_DIR=.git GIT_INDEX_FILE=.git/index PATH=$PATH:. gives "$all" ../link
        exits 1 apply d f --yes; says 'does not track: d/inner/c, d/replaced/b.'; says 'ignore it as a whole'; says 'Nothing was written.'

        mkdir out only && echo 1 > out/x.local && echo 1 > only/x.local
        exits 0 apply out generated --yes; says 'create generated/x.local'
        exits 3 diff only f --replace-all; says 'has no files that count'
        mkfifo out/pipe && refused 'out/pipe: A named pipe' out
        rm out/pipe && touch out/$'\xff' && refused 'is not UTF-8' out

        echo damaged > .git/index && refused 'git cannot be asked'
        """);

    [Fact]
    public Task An_incomplete_checkout_is_refused() => RunAsync(
        """
        git init --quiet ../common && echo 1 > ../common/c && echo '*.local' > ../common/.gitignore && (cd ../common && commit)
        git submodule --quiet add "$top/common" d/common && mkdir d/far && echo 1 > d/far/b && commit
        git clone --quiet . ../clone && cd ../clone
        refused 'd/common: A submodule is not checked out'
        refused 'A submodule is not checked out' d/common
        git submodule --quiet update --init && echo 1 > d/common/x.local
        gives 'a,common/.gitignore,common/c,far/b'
        rm d/common/c d/common/.gitignore d/common/x.local && refused 'd/common: A submodule is not checked out'
        git -C d/common restore .

        git update-index --skip-worktree d/a && gives 'a,common/.gitignore,common/c,far/b'
        git sparse-checkout set d/common && refused 'd/far/b: The sparse checkout lacks files'
        git sparse-checkout disable

        # Without support for links, git checks out a file with the target.
        ln -s a d/link && commit && rm d/link && gives 'a,common/.gitignore,common/c,far/b'
        git -c core.symlinks=false restore d && refused 'd/link: A symbolic link'
        git rm --quiet --force d/link && commit

        git switch --quiet -c side && echo 2 > d/a && commit && git switch --quiet - && echo 3 > d/a && commit
        git merge side > /dev/null
        refused 'd/a: A file has an unresolved merge conflict'
        """);

    [Fact]
    public Task Converted_line_ends_are_refused() => RunAsync(
        """
        again() { rm d/a && git "$@" restore d/a; }
        converted="d/a: git converts the line ends"

        # An editor's line ends count if git would commit them.
        printf '2\r\n' > d/a && gives a
        git config core.autocrlf true && refused "$converted"; says "'* text=auto eol=lf'"
        echo '* -text' > .gitattributes && gives a
        git config core.autocrlf false && echo '* text=auto' > .gitattributes && printf '2\r\n3\n' > d/a && refused "$converted"

        # The setting may be gone since the checkout. git trusts the time of a file that is older than its index.
        rm .gitattributes && again -c core.autocrlf=true && touch -d '1 hour ago' d/a && git -c core.autocrlf=true update-index --refresh
        refused "$converted"
        echo '* text=auto eol=lf' > .gitattributes && refused "$converted"
        again && gives a

        echo '* text eol=crlf' > .gitattributes && again && exits 0 apply d f --yes
        [ "$(curl --silent localhost:2379/api/v1/keys/f/a)" = $'1\r' ]
        """);

    [Fact]
    public async Task Filtered_files_count_only_with_their_content()
    {
        CommandRun tools = await CommandRun.OfAsync("sh", ["-c", "command -v git-crypt && command -v git-lfs"]);
        Assert.SkipUnless(tools.ExitCode == 0, "needs git-crypt and git-lfs on the PATH");
        await RunAsync(
            """
            git-crypt init && git-crypt export-key ../key && git lfs install --local && git lfs track '*.png' || exit 1
            echo 'd/secret filter=git-crypt diff=git-crypt' >> .gitattributes
            printf 'correct horse' > d/secret && printf picture > d/logo.png && commit
            git clone --quiet . ../clone && cd ../clone
            exits 1 apply d f --yes; says 'd/secret: A file is still encrypted'; says 'd/logo.png: A file is still a pointer'

            git-crypt unlock ../key && git lfs install --local && git lfs pull || exit 1
            exits 0 apply d f --yes
            [ "$(curl --silent localhost:2379/api/v1/keys/f/{secret,logo.png})" = 'correct horsepicture' ]
            """);
    }

    [Fact]
    public Task Keys_from_other_tools_show_no_difference() => RunAsync(
        """
        mkdir d/sub && head -c 300 /dev/urandom > d/sub/binary && touch d/empty d/.hidden && printf '1\r\n' > 'd/für 50%.txt' && commit
        git archive --format=zip HEAD:d | curl --silent --fail --data-binary @- 'localhost:2379/api/v1/import/f/?overwrite&prune&from='
        exits 0 diff d f

        echo 1 > 'd/mnt-my\x2ddata.mount' && commit && exits 0 apply d f --yes
        for key in 'f//x' f/sub 'f/desktop.ini'; do etcdctl put $key 1; done
        curl --silent --fail -o ../keys.zip 'localhost:2379/api/v1/export/f/?format=zip&relative' && /usr/bin/python3 -m zipfile -e ../keys.zip ../export
        grep --fixed-strings 'mnt-my\\x2ddata.mount' ../export/_keys/names.json && exits 0 diff ../export f
        """);

    [Fact]
    public Task The_program_asks_on_a_terminal_and_knows_its_commands() => RunAsync(
        """
        webetcd --cluster-name shop --data-dir ../named --listen-client-urls http://localhost:2479 --advertise-client-urls http://localhost:2479 \
          --listen-peer-urls http://localhost:2480 > ../named.log 2>&1 &
        healthy 2479
        export WEBETCD_ENDPOINTS=localhost:2479
        exits 2 apply d f < /dev/null; says 'Add --yes'
        TERM=xterm NO_COLOR=1 /usr/bin/python3 -c 'import pty; pty.spawn(["webetcd", "diff", "d", "f"])' < /dev/null > "$top/printed"
        says '+1'; grep --quiet --fixed-strings $'\e[32m' "$top/printed" && exit 1
        echo y | TERM=xterm NO_COLOR= /usr/bin/python3 -c 'import pty; pty.spawn(["webetcd", "apply", "d", "f"])' > "$top/printed"
        says 'of f/ in cluster shop ('; says $'\e[32m+1'; says 'webetcd rollback f/ --to 1 --replace-all'
        webetcd doctor > "$top/printed"; says localhost:2479

        # A canceled job still prints its rollback.
        curl --silent --fail -X PUT -d '{"maxWritesPerSecond":1}' localhost:2479/api/v1/limits/f/ && touch d/{1..500} && commit
        webetcd apply d f --yes > "$top/printed" 2>&1 & applying=$!
        until curl --silent localhost:2479/api/v1/runs | grep --quiet running; do sleep 0.2; done
        kill $applying; wait $applying; says 'was interrupted'; says 'webetcd rollback f/ --to 2'

        exits 2 doctro; says "Did you mean 'webetcd doctor'?"
        exits 0 --help; says '  rollback '
        exits 0 help
        for name in $(sed -n 's/^  \([a-z-]*\) .*/\1/p' "$top/printed"); do
          exits 0 help $name; [ $name = help ] || says "webetcd $name"
        done
        """);

    private static Task RunAsync(string script)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the commands are those of WebEtcd");
        return IsolatedShell.RunAsync(CommandStep.ExportTimeLimits + Start + script, Deadline);
    }
}
