# When a maintainer publishes the draft release of package.yml, pushes its images and deploys
# its site.  Nothing is built again, so users get the files that the maintainer has reviewed.
name: Publish

on:
  release:
    types: [released]

permissions:
  contents: read
  packages: write
  pages: write
  id-token: write

jobs:
  publish:
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    env:
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - run: gh release download "$GITHUB_REF_NAME" --pattern 'image-*.tar.gz' --pattern site.tar.gz
      - name: Push the images
        run: |
          docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for file in image-*.tar.gz; do
            docker load -i "$file"
            server=$(basename "${file#image-}" .tar.gz)
            for tag in "${GITHUB_REF_NAME#v}-$server" "$server"; do
              docker tag "lakefdw:$server" "ghcr.io/${GH_REPO,,}:$tag"
              docker push "ghcr.io/${GH_REPO,,}:$tag"
            done
          done
      - run: mkdir site && tar -xzf site.tar.gz -C site
      - uses: actions/upload-pages-artifact@v3
        with:
          path: site
      - id: deploy
        uses: actions/deploy-pages@v4
